//! Signal processing for the end-to-end tests. It lives here because this crate is optimised in test builds.

/// The sum of the products of two signals' samples.
pub fn correlation(one: &[i16], other: &[i16]) -> f64 {
    // Wrapping arithmetic has no overflow checks, so the loop is vectorised. The sum cannot overflow.
    let products = one.iter().zip(other).map(|(a, b)| i64::from(i32::from(*a).wrapping_mul(i32::from(*b))));
    products.fold(0, i64::wrapping_add) as f64
}
