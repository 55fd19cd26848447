//! Estimates the memory that parsing JSON takes, without parsing it. Seven bytes such as `{"":0},` become 500 in a
//! `serde_json::Value`, so a limit on the size alone would have to refuse real requests.

/// The first allocations of an object: its entries and its hash table.
const OBJECT: usize = 512;
/// The first allocation of an array.
const ARRAY: usize = 320;
/// A further element or member, with the spare room of a vector that has doubled.
const VALUE: usize = 256;
/// Serde buffers the contents of an untagged or flattened type, possibly once more at each level.
const VALUE_PER_LEVEL: usize = 32;

/// The estimate for each byte of JSON that consists of tiny objects.
pub(super) const FACTOR: usize = 128;

/// An upper estimate in bytes. The text need not be valid JSON.
pub(super) fn estimate(json: &[u8]) -> usize {
    let (mut total, mut depth, mut is_in_string, mut is_escaped) = (0_usize, 0_usize, false, false);
    for &byte in json {
        let cost = match byte {
            _ if is_in_string => {
                is_in_string = is_escaped || byte != b'"';
                is_escaped = !is_escaped && byte == b'\\';
                1 + depth / 2
            }
            b'"' => {
                is_in_string = true;
                0
            }
            b'{' | b'[' => {
                depth += 1;
                depth * VALUE_PER_LEVEL + if byte == b'{' { OBJECT } else { ARRAY }
            }
            b'}' | b']' => {
                depth = depth.saturating_sub(1);
                0
            }
            b',' => VALUE + depth * VALUE_PER_LEVEL,
            _ => 0,
        };
        total = total.saturating_add(cost);
    }
    total
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::super::PARSED_JSON_MAX;
    use super::*;

    fn is_allowed(body: &Value) -> bool {
        estimate(body.to_string().as_bytes()) <= PARSED_JSON_MAX
    }

    #[test]
    fn many_tiny_values_are_refused_and_so_is_a_long_text_deep_inside() {
        assert!(!is_allowed(&json!({"a": vec![json!({"": 0}); 50_000]})));
        assert!(!is_allowed(&json!({"a": vec![0; 200_000]})));
        assert!(!is_allowed(&(0..100).fold(json!("x".repeat(1 << 20)), |inner, _| json!({"a": inner}))));
    }

    #[test]
    fn large_real_resources_are_allowed() {
        let agent =
            |number: u32| json!({"extension": number.to_string(), "priority": 1, "skills": ["en", "de"]});
        assert!(is_allowed(&json!({"agents": (0..5_000).map(agent).collect::<Value>()})));
        assert!(is_allowed(&json!({"logo": "x".repeat(2 << 20)})));
    }

    #[test]
    fn punctuation_counts_only_outside_strings() {
        assert_eq!(estimate(br#""{[,\",\\""#), 9);
        assert_eq!(estimate(br#""\\",0"#), 3 + VALUE);
    }
}
