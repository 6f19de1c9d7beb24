import os
import shutil
from pathlib import Path

import pytest
from program import EXAMPLES, scenario


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each test has a folder with the guide's Raft and a short scenario."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("GITHUB_ACTIONS", raising=False)
    monkeypatch.setenv("PYTHONPATH", str(EXAMPLES), prepend=os.pathsep)
    shutil.copy(EXAMPLES / "small_raft.py", "node.py")
    scenario('faults: [(at: "700ms", for: "500ms", do: Crash(Leader))]')
