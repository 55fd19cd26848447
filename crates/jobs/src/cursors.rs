//! The driver of ordered deliveries that follow a replicated cursor: webhooks, CRM logging and CDR feeds.
//!
//! A status alone does not tell a bad item from a broken receiver: a wrong key gets 403 or 400 for every item. So when
//! the item at the cursor keeps failing, the driver tries the items behind it. If the receiver takes one of those, and
//! then refuses the earlier ones again, they are skipped. If it takes none, all of them wait.

use std::slice;

use tandem_integrations::RemoteError;

/// The failures in a row after which the items behind the cursor are tried.
pub(crate) const FAILURES_MIN: u32 = 2;
/// The same for the status 500, which more often passes.
const SERVER_ERRORS_MIN: u32 = 9;
/// The most items that one run tries without a success, and the most pages that it reads to find them.
const PROBES_MAX: usize = 32;
const PAGES_MAX: usize = 100;

/// One receiver's items, from its cursor on, during one run.
pub(crate) trait Cursor: Send {
    type Item: Send + Sync;

    /// The job's name.
    const NAME: &'static str;
    /// The most items in one request.
    const BATCH_MAX: usize = 1;

    /// The items of the stream's next page, which may have none for this receiver. `None` at the end of the stream.
    fn read(&mut self) -> impl Future<Output = Result<Option<Vec<Self::Item>>, RemoteError>> + Send;

    /// False ends the run before this item, for example after a change of leader.
    fn may_send(&self, item: &Self::Item) -> bool;

    /// Sends items, which the receiver may have got before. Returns false if they needed no request that shows that
    /// the receiver works.
    fn send(&mut self, items: &[Self::Item]) -> impl Future<Output = Result<bool, RemoteError>> + Send;

    /// Moves the cursor past items that are delivered, or that are skipped after this error.
    fn pass(
        &mut self,
        items: &[Self::Item],
        error: Option<&RemoteError>,
    ) -> impl Future<Output = Result<(), RemoteError>> + Send;

    /// Passes an item that is about to be skipped to [`crate::skipped::list`].
    fn list_skipped(
        &mut self,
        item: &Self::Item,
        why: &str,
    ) -> impl Future<Output = Result<(), RemoteError>> + Send;

    /// Whether the item may have caused an error that follows this many failures.
    fn suspects_item(error: &RemoteError, failures: u32) -> bool {
        match error.status {
            None | Some(300..=399 | 401 | 407 | 408 | 429 | 501..) => false,
            Some(500) => failures >= SERVER_ERRORS_MIN,
            Some(_) => failures >= FAILURES_MIN,
        }
    }

    /// Whether a suspected item is skipped even if the receiver has taken no later one.
    fn gives_up(_error: &RemoteError) -> bool {
        false
    }
}

/// Delivers one page, after `failures` failed runs in a row. Returns whether it has reached the end of that page.
pub(crate) async fn deliver<C: Cursor>(cursor: &mut C, failures: u32) -> Result<bool, RemoteError> {
    let Some(items) = cursor.read().await? else { return Ok(false) };
    let mut suspected = None;
    for batch in items.chunks(C::BATCH_MAX) {
        if !batch.iter().all(|item| cursor.may_send(item)) {
            return Ok(false);
        }
        match cursor.send(batch).await {
            Ok(_) => cursor.pass(batch, None).await?,
            Err(error) if failures > 0 && C::suspects_item(&error, failures) => {
                suspected = Some((batch.len() == 1).then_some(error));
                break;
            }
            Err(error) => return Err(error),
        }
        // The run ends at its first success, so that the next item starts with no failures.
        if failures > 0 {
            return Ok(false);
        }
    }
    let Some(error_of_first) = suspected else { return Ok(true) };
    isolate(cursor, items, error_of_first, failures).await.map(|()| false)
}

/// Sends the items one by one to find the bad ones. Fails if the cursor has not moved.
async fn isolate<C: Cursor>(
    cursor: &mut C,
    mut items: Vec<C::Item>,
    mut error_of_first: Option<RemoteError>,
    failures: u32,
) -> Result<(), RemoteError> {
    let probes = PROBES_MAX.min((failures as usize).saturating_mul(2));
    let is_settled = error_of_first.as_ref().is_some_and(C::gives_up);
    for _ in 0..PAGES_MAX {
        if is_settled || items.len() >= probes {
            break;
        }
        let Some(page) = cursor.read().await? else { break };
        items.extend(page);
    }
    let (mut held, mut has_moved) = (Vec::<(&C::Item, Option<RemoteError>)>::new(), false);
    for item in &items {
        // Only the rest of a batch that was refused as a whole goes on after a success.
        if held.len() >= probes || (has_moved && C::BATCH_MAX == 1) || !cursor.may_send(item) {
            break;
        }
        let result = match error_of_first.take() {
            Some(error) => Err(error),
            None => cursor.send(slice::from_ref(item)).await,
        };
        match result {
            Ok(false) if !held.is_empty() => held.push((item, None)),
            Ok(_) => {
                held.push((item, None));
                settle(cursor, std::mem::take(&mut held), failures).await?;
                has_moved = true;
            }
            Err(error) if held.is_empty() && C::gives_up(&error) => {
                return skip(cursor, item, &error).await;
            }
            Err(error) => {
                let is_outage = !C::suspects_item(&error, failures);
                held.push((item, Some(error)));
                if is_outage {
                    break;
                }
            }
        }
    }
    held.into_iter().find_map(|(_, error)| error).filter(|_| !has_moved).map_or(Ok(()), Err)
}

/// Passes the items up to one that the receiver has taken. Each failed one gets another try, because the receiver may
/// just have recovered.
async fn settle<C: Cursor>(
    cursor: &mut C,
    held: Vec<(&C::Item, Option<RemoteError>)>,
    failures: u32,
) -> Result<(), RemoteError> {
    for (item, earlier) in held {
        let result = if earlier.is_some() { cursor.send(slice::from_ref(item)).await } else { Ok(true) };
        match result {
            Ok(_) => cursor.pass(slice::from_ref(item), None).await?,
            Err(error) if C::suspects_item(&error, failures) => skip(cursor, item, &error).await?,
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

async fn skip<C: Cursor>(cursor: &mut C, item: &C::Item, error: &RemoteError) -> Result<(), RemoteError> {
    cursor.list_skipped(item, &error.text).await?;
    crate::count_skipped(C::NAME);
    cursor.pass(slice::from_ref(item), Some(error)).await
}

#[cfg(test)]
mod tests;
