//! Tests of the file system.

use super::*;

fn write(files: &mut FileSystem, path: &str, bytes: &[u8]) -> Inode {
    let inode = files.create((ROOT, path), Content::File(Vec::new())).unwrap();
    files.write(inode, 0, bytes).unwrap();
    inode
}

fn contents(files: &FileSystem) -> Vec<(Inode, Content)> {
    let named = files.reachable(vec![ROOT], |item| [&item.current]);
    named.into_iter().map(|inode| (inode, files.item(inode).current.clone())).collect()
}

fn after_a_restart(files: &FileSystem, path: &str) -> Result<Vec<u8>, Errno> {
    let files =
        FileSystem::decode(files.naming, files.writes.back().map_or(&[], |write| write.as_slice())).unwrap();
    files.read(files.find((ROOT, path))?).map(<[u8]>::to_vec)
}

#[test]
fn a_sync_does_not_cost_more_for_each_folder_that_was_ever_deleted() {
    let mut files = FileSystem::decode(Naming::Journaled, &[]).unwrap();
    let kept = write(&mut files, "kept", b"kept");
    let mut work_of_100_folders = || {
        for _ in 0..100 {
            files.create((ROOT, "snapshot"), Content::Folder(Names::new())).unwrap();
            files.sync(kept);
            files.remove((ROOT, "snapshot"), true).unwrap();
        }
        files.take_work()
    };

    let work: Vec<u64> = (0..10).map(|_| work_of_100_folders()).collect();
    assert!(work[9] < 2 * work[0], "{work:?}");
    assert_eq!(after_a_restart(&files, "kept").unwrap(), b"kept");
}

#[test]
fn a_journal_keeps_all_names_and_only_synced_bytes() {
    let mut files = FileSystem::decode(Naming::Journaled, &[]).unwrap();
    let inode = write(&mut files, "a", b"synced");
    write(&mut files, "b", b"lost");
    assert_eq!(after_a_restart(&files, "a"), Err(Errno::NotFound));
    files.sync(inode);
    files.write(inode, 6, b" and more").unwrap();
    assert_eq!(after_a_restart(&files, "a").unwrap(), b"synced");
    assert_eq!(after_a_restart(&files, "b").unwrap(), b"");
}

#[test]
fn by_posix_a_name_is_durable_once_its_folder_is_synced() {
    let mut files = FileSystem::decode(Naming::Posix, &[]).unwrap();
    let mut before = Err(Errno::NotFound);
    for bytes in [b"old", b"new"] {
        let inode = write(&mut files, "a.tmp", bytes);
        files.rename((ROOT, "a.tmp"), (ROOT, "a")).unwrap();
        files.sync(inode);
        files.free_unused();
        assert_eq!(after_a_restart(&files, "a"), before);
        files.sync(ROOT);
        before = Ok(bytes.to_vec());
        assert_eq!(after_a_restart(&files, "a"), before);
    }
    files.free_unused();
    assert_eq!(files.items.len(), 2, "the old file is freed");
}

#[test]
fn wrong_operations_fail_and_change_nothing() {
    let mut files = FileSystem::decode(Naming::Posix, &[]).unwrap();
    files.create((ROOT, "d"), Content::Folder(BTreeMap::new())).unwrap();
    let inode = write(&mut files, "d/a", b"x");
    let before = contents(&files);
    assert_eq!(files.remove((ROOT, "d"), true), Err(Errno::NotEmpty));
    assert_eq!(files.remove((ROOT, "d"), false), Err(Errno::IsFolder));
    assert_eq!(files.rename((ROOT, "d"), (ROOT, "d/e")), Err(Errno::Invalid));
    assert_eq!(files.rename((ROOT, "d/a"), (ROOT, "e/a")), Err(Errno::NotFound));
    assert_eq!(files.create((ROOT, "d/a/b"), Content::File(Vec::new())), Err(Errno::NoFolder));
    assert_eq!(files.write(inode, u64::MAX, b"x"), Err(Errno::NoSpace));
    assert_eq!(contents(&files), before);
}

#[test]
fn syncs_that_change_nothing_share_their_bytes() {
    let mut files = FileSystem::decode(Naming::Journaled, &[]).unwrap();
    let inode = write(&mut files, "a", &[7; 1000]);
    files.sync(inode);
    let one = files.waiting_bytes();
    files.sync(inode);
    assert_eq!(files.waiting_bytes(), one);
    files.write(inode, 0, b"x").unwrap();
    files.sync(inode);
    assert_eq!(files.waiting_bytes(), 2 * one);
    assert_eq!(std::iter::from_fn(|| files.take_write()).count(), 3);
    assert_eq!(files.waiting_bytes(), 0);
}

#[test]
fn space_is_limited_and_comes_back() {
    let mut files = FileSystem::decode(Naming::Journaled, &[]).unwrap();
    let [a, b] = ["a", "b"].map(|name| write(&mut files, name, b""));
    files.resize(a, CAPACITY).unwrap();
    files.open(a);
    files.remove((ROOT, "a"), false).unwrap();
    assert_eq!(files.resize(b, 1), Err(Errno::NoSpace), "an open file stays");
    files.close(a);
    assert_eq!(files.resize(b, 1), Ok(()));
    let link = |number: u64| files.link((ROOT, "b"), (ROOT, &number.to_string()));
    let results: Vec<_> = (0..MOST_NAMES).map(link).collect();
    assert_eq!(results[results.len() - 2..], [Ok(()), Err(Errno::NoSpace)]);
}

/// Random operations and restarts keep the counts right, and change nothing if they fail.
#[test]
fn any_operations_keep_it_consistent() {
    let paths = ["a", "b", "a/a", "a/b", "b/a", "a/b/a", "a/", "b/.", "a/..", "a/../b", "..", ".", "", "/a"];
    for seed in 0..300 {
        let mut stream = squall_core::rng::Stream::new(seed, "files", 0, 0);
        let mut below = |bound: usize| squall_core::rng::below(stream.word(), bound as u64) as usize;
        let naming = [Naming::Journaled, Naming::Posix][below(2)];
        let (mut files, mut disk) = (FileSystem::decode(naming, &[]).unwrap(), Arc::new(Vec::<u8>::new()));
        let mut open = vec![ROOT];
        for _ in 0..300 {
            let before = contents(&files);
            let [from, to] = [(); 2].map(|()| (open[below(open.len())], paths[below(paths.len())]));
            let result = match below(12) {
                0 => files.create(from, Content::File(Vec::new())).map(drop),
                1 | 2 => files.create(from, Content::Folder(Names::new())).map(drop),
                3 => files.remove(from, below(2) == 0),
                4 | 5 => files.rename(from, to),
                6 => files.link(from, to),
                7 => files.write(from.0, below(9) as u64, b"text"),
                8 => files.find(from).map(|inode| (files.open(inode), open.push(inode)).0),
                9 | 10 => {
                    files.find(from).map(|inode| (files.sync(inode), disk = files.take_write().unwrap()).0)
                }
                _ if below(4) == 0 => {
                    (files, open) = (FileSystem::decode(naming, &disk).unwrap(), vec![ROOT]);
                    continue;
                }
                _ => files.resize(from.0, below(9) as u64),
            };
            assert!(result.is_ok() || contents(&files) == before, "seed {seed}: {result:?}");
            let used = files.used;
            files.count_space();
            assert_eq!(files.used, used, "seed {seed}");
            files.free_unused();
            for (inode, item) in &files.items {
                let names = files.items.keys().filter_map(|folder| files.names(*folder).ok()).flatten();
                let links = names.filter(|(_, link)| link.inode == *inode).count() as u64;
                assert_eq!(item.links, links + u64::from(*inode == ROOT), "seed {seed}");
            }
        }
    }
}
