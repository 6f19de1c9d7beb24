//! Which shard of the seeds a machine runs: given as an option, or by a cluster's scheduler.

use super::Shard;
use std::num::NonZeroU64;
use std::path::Path;

/// The value of `--shard`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Share {
    /// This one.
    Of(Shard),
    /// The one of this task in a Slurm job array.
    Slurm,
}

/// Reads the value of `--shard`.
///
/// # Errors
/// If it is none.
pub fn share(text: &str) -> Result<Share, String> {
    if text == "slurm" {
        return Ok(Share::Slurm);
    }
    text.parse().map(Share::Of).map_err(|why| format!("{why}; in a Slurm job array write slurm"))
}

/// The shard that these options and environment variables name; none without `--shard` and `--shards`.
/// Its results go to `folder`.
///
/// # Errors
/// If a variable is missing or wrong, or a job array repeats only some tasks of another.
pub fn shard(
    share: Option<Share>,
    shards: Option<NonZeroU64>,
    folder: &Path,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<Option<Shard>, String> {
    match (share, shards) {
        (None, None) => Ok(None),
        (Some(Share::Of(shard)), _) => Ok(Some(shard)),
        (Some(Share::Slurm), _) => of_slurm(folder, &variable).map(Some),
        (None, Some(shards)) => of_kubernetes(shards, &variable).map(Some),
    }
}

/// Looks up an environment variable.
type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// The shard of this task in a Slurm job array, whose tasks may be numbered from anywhere.
///
/// Slurm's variables describe only the array that was just submitted. After `sbatch --array=17-18` they don't
/// show that these were once two tasks of a hundred, but the results in the folder do.
fn of_slurm(folder: &Path, variable: Environment<'_>) -> Result<Shard, String> {
    let id = number(variable, "SLURM_ARRAY_TASK_ID", "--shard slurm")?;
    let least = number(variable, "SLURM_ARRAY_TASK_MIN", "--shard slurm")?;
    let count = number(variable, "SLURM_ARRAY_TASK_COUNT", "--shard slurm")?;
    let place = id.checked_sub(least).and_then(|place| place.checked_add(1));
    let place = place.ok_or_else(|| format!("task {id} of the job array comes before the first, {least}"))?;

    let greatest = number(variable, "SLURM_ARRAY_TASK_MAX", "--shard slurm").unwrap_or(id);
    let earlier = shards_in(folder);
    let why = if greatest.saturating_sub(least) >= count {
        "the tasks of the job array must be numbered without gaps, such as 0-9".into()
    } else if let Some(other) = earlier.iter().max().filter(|_| !earlier.contains(&count)) {
        format!("{} has results of {other} shards, but the job array has {count}", folder.display())
    } else if count == 1 {
        format!("task {id} is alone in its job array, so it would run all seeds")
    } else {
        return Shard::new(place, count);
    };
    Err(format!(
        "{why}\nhelp: to repeat tasks, submit the whole array again, or write `--shard I/N`.\n      \
         For a new campaign, name another folder with `--out DIR`"
    ))
}

/// The N of each file `results-I-of-N.jsonl` in a folder.
fn shards_in(folder: &Path) -> Vec<u64> {
    let names = folder.read_dir().into_iter().flatten().flatten().map(|file| file.file_name());
    let shards = |name: &str| name.strip_suffix(".jsonl")?.rsplit_once("-of-")?.1.parse().ok();
    names.filter_map(|name| shards(name.to_str()?)).collect()
}

/// The shard of this pod in an Indexed Job of Kubernetes, whose pods are numbered from 0.
fn of_kubernetes(shards: NonZeroU64, variable: Environment<'_>) -> Result<Shard, String> {
    let index = number(variable, "JOB_COMPLETION_INDEX", "--shards")?;
    Shard::new(index.saturating_add(1), shards.get())
        .map_err(|why| format!("{why}; the job's `completions` must be {shards}, as `--shards` says"))
}

/// The whole number in the variable of this name, which `option` needs.
fn number(variable: Environment<'_>, name: &str, option: &str) -> Result<u64, String> {
    let text =
        variable(name).ok_or_else(|| format!("`{option}` needs the variable {name}, which is not set"))?;
    text.trim().parse().map_err(|_| format!("the variable {name} is {text:?}, not a whole number"))
}

/// An environment variable.
pub fn variable(name: &str) -> Option<String> {
    std::env::var_os(name).map(|value| value.to_string_lossy().into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(
        option: &str,
        shards: Option<u64>,
        variables: &[(&str, &str)],
    ) -> Result<Option<Shard>, String> {
        let share = (!option.is_empty()).then(|| share(option)).transpose()?;
        let shards = shards.and_then(NonZeroU64::new);
        shard(share, shards, Path::new("no-such-folder"), |name| {
            variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).to_owned())
        })
    }

    fn slurm(id: &str, least: &str, count: &str) -> Result<String, String> {
        let names = ["SLURM_ARRAY_TASK_ID", "SLURM_ARRAY_TASK_MIN", "SLURM_ARRAY_TASK_COUNT"];
        let variables: Vec<_> = names.into_iter().zip([id, least, count]).collect();
        Ok(parsed("slurm", None, &variables)?.unwrap().to_string())
    }

    #[test]
    fn a_shard_can_be_given_as_an_option() {
        assert_eq!(parsed("", None, &[]), Ok(None));
        assert_eq!(parsed("2/4", None, &[]), Ok(Some(Shard::new(2, 4).unwrap())));
        let why = parsed("5/4", None, &[]).unwrap_err();
        assert_eq!(why, "4 shards have the numbers 1 to 4: there is no 5; in a Slurm job array write slurm");
    }

    #[test]
    fn a_job_array_may_begin_anywhere() {
        assert_eq!(slurm("0", "0", "4").unwrap(), "1/4");
        assert_eq!(slurm("8", "5", "4").unwrap(), "4/4");
        assert!(slurm("9", "5", "4").unwrap_err().contains("without gaps"));
        assert!(slurm("4", "5", "4").unwrap_err().contains("before the first"));
        assert!(slurm("four", "1", "4").unwrap_err().contains("\"four\", not a whole number"));
        let why = parsed("slurm", None, &[]).unwrap_err();
        assert_eq!(why, "`--shard slurm` needs the variable SLURM_ARRAY_TASK_ID, which is not set");
    }

    #[test]
    fn an_indexed_job_counts_from_zero() {
        let index = |index| parsed("", Some(8), &[("JOB_COMPLETION_INDEX", index)]);
        assert_eq!(index("0").unwrap().unwrap().to_string(), "1/8");
        assert_eq!(index("7").unwrap().unwrap().to_string(), "8/8");
        assert!(index("8").unwrap_err().contains("`completions` must be 8"));
        assert!(parsed("", Some(8), &[]).unwrap_err().contains("JOB_COMPLETION_INDEX"));
    }
}
