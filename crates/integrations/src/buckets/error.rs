//! The errors of a bucket, in words that hold no URL or key.

use std::error::Error;

use tandem_transport::http::root_cause;

use crate::RemoteError;

/// Why an exchange with a bucket failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketError {
    pub text: String,
    /// One object is missing or damaged. Exchanges about other objects may succeed.
    pub is_about_one_object: bool,
}

/// Markers in an error response, and their meanings.
const MEANINGS: [(&str, &str); 9] = [
    ("NoSuchBucket", "the bucket does not exist"),
    ("InvalidAccessKeyId", "the server does not know the access key ID"),
    ("SignatureDoesNotMatch", "the secret access key is wrong"),
    ("AccessDenied", "access is denied: check the key's permissions"),
    ("RequestTimeTooSkewed", "the clocks of this node and the server differ too much"),
    ("AuthorizationHeaderMalformed", "the server refuses the signature: check the region"),
    ("Received redirect", "the server redirects the request: check the endpoint and the region"),
    ("with Object Lock", "a bucket with Object Lock needs checksums: set `checksum` to `crc64nvme`"),
    ("NoSuchKey", MISSING),
];
const MISSING: &str = "the object does not exist";

impl BucketError {
    pub fn of_one_object(text: String) -> BucketError {
        BucketError { text, is_about_one_object: true }
    }

    pub(super) fn damaged(key: &str) -> BucketError {
        BucketError::of_one_object(format!("the object {key} does not match its hash"))
    }

    /// A listing names no object. With the bucket in the URL too, the server reads the second name as an object's.
    pub(super) fn of_listing(self) -> BucketError {
        if self.text == MISSING {
            BucketError::from(
                "the server does not find it: leave the bucket's name out of the URL".to_owned(),
            )
        } else {
            self
        }
    }

    /// Names the object that is missing.
    pub(super) fn about(self, key: &str) -> BucketError {
        if self.text == MISSING {
            BucketError::of_one_object(format!("the object {key} does not exist"))
        } else {
            self
        }
    }
}

impl From<String> for BucketError {
    fn from(text: String) -> BucketError {
        BucketError { text, is_about_one_object: false }
    }
}

impl From<RemoteError> for BucketError {
    fn from(error: RemoteError) -> BucketError {
        error.text.into()
    }
}

impl From<object_store::Error> for BucketError {
    fn from(error: object_store::Error) -> BucketError {
        let first: &(dyn Error + 'static) = &error;
        let mut causes = std::iter::successors(Some(first), |cause| (*cause).source());
        let text = match causes.find_map(|cause| cause.downcast_ref::<reqwest::Error>()) {
            Some(failed) => root_cause(failed).to_string(),
            None => describe(&error.to_string()),
        };
        BucketError { is_about_one_object: text == MISSING, text }
    }
}

/// `object_store` gives the status and the body of a response only as text.
fn describe(error: &str) -> String {
    if let Some((_, meaning)) = MEANINGS.iter().find(|(marker, _)| error.contains(marker)) {
        return (*meaning).to_owned();
    }
    let after = |start: &str| {
        let rest = error.split_once(start).map(|(_, rest)| rest).unwrap_or_default();
        rest.chars().take_while(char::is_ascii_alphanumeric).take(64).collect::<String>()
    };
    match (after("status code: "), after("<Code>")) {
        (status, _) if status.is_empty() => "the response is not that of an S3 service".to_owned(),
        (status, code) => format!("the server responded with HTTP {status} {code}").trim_end().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_names_its_cause_and_no_url() {
        let status = "Error performing PUT http://s3.example/a in 1ms - Server returned non-2xx status code:";
        for (rest, text) in [
            ("404 Not Found: <Error><Code>NoSuchBucket</Code></Error>", "the bucket does not exist"),
            ("503 Service Unavailable: <Code>SlowDown</Code>", "the server responded with HTTP 503 SlowDown"),
            ("404 Not Found: <html>", "the server responded with HTTP 404"),
        ] {
            assert_eq!(describe(&format!("{status} {rest}")), text);
        }
        assert_eq!(
            describe("ETag Header missing from response"),
            "the response is not that of an S3 service"
        );
    }
}
