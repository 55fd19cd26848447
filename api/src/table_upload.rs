//! The request body of a table import, which may be far larger than other uploads.

use axum::body::HttpBody;
use axum::extract::{FromRequest, FromRequestParts, Request};
use tandem_import::{BYTES_MAX, too_large};

use crate::api::Api;
use crate::change::{UPLOADS, Upload, idempotency_key, read_body};
use crate::problem::Problem;
use crate::session::Session;

/// Maximum size of a tenant's table. It is small, because a compressed file can expand a thousandfold.
const TENANT_BYTES_MAX: usize = 256 * 1024;

/// The upload of a table. The role and the declared size are checked before the body is read.
#[derive(Debug)]
pub(crate) struct TableUpload(pub(crate) Upload);

impl FromRequest<Api> for TableUpload {
    type Rejection = Problem;

    async fn from_request(request: Request, api: &Api) -> Result<Self, Problem> {
        let (mut parts, body) = request.into_parts();
        let session = Session::from_request_parts(&mut parts, api).await?;
        let bytes_max = if session.is_operator() { BYTES_MAX } else { TENANT_BYTES_MAX };
        if usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX) > BYTES_MAX {
            return Err(Problem::too_large(too_large()));
        }
        let _permit = UPLOADS.acquire().await.map_err(|_| Problem::internal())?;
        let bytes = read_body(body, bytes_max).await?;
        let key = idempotency_key(&parts, &bytes)?;
        Ok(TableUpload(Upload { session, key, bytes, _permit }))
    }
}
