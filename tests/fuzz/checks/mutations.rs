//! Runs a fuzz target's check as an ordinary test, with a fixed series of mutations.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

const ROUNDS: usize = 500;
const PIECES: [&[u8]; 10] =
    [b"", b"\0", b"\xff", b"\n", b"=", b";", b"\\", "é".as_bytes(), b"1e308", b"18446744073709551615"];

/// `check` must accept each of the target's seeds, and must not panic on their mutations.
pub(crate) fn run(target: &str, check: fn(&[u8]) -> bool) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/fuzz/seeds").join(target);
    for file in folder.read_dir().expect("a folder of seeds") {
        let path = file.expect("a seed").path();
        let seed = std::fs::read(&path).expect("a seed");
        assert!(check(&seed), "{} is refused", path.display());
        for round in 0..ROUNDS {
            let input = mutated(&seed, round);
            assert!(std::panic::catch_unwind(|| check(&input)).is_ok(), "{}", input.escape_ascii());
        }
    }
}

/// Replaces one to three single bytes with pieces.
fn mutated(seed: &[u8], round: usize) -> Vec<u8> {
    let (mut input, mut hasher) = (seed.to_vec(), DefaultHasher::new());
    let mut below = |limit: usize| {
        round.hash(&mut hasher);
        hasher.finish() as usize % limit
    };
    for _ in 0..=round % 3 {
        let (at, piece) = (below(input.len()), PIECES.get(below(PIECES.len())).copied().unwrap_or_default());
        input.splice(at..=at, piece.iter().copied());
    }
    input
}
