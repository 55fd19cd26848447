use super::*;

/// A stream of the numbers below `end`, in pages of five, and a receiver that answers a batch with a status.
struct Fake<const BATCH: usize> {
    end: u32,
    position: u32,
    read_to: u32,
    /// Gets the batch and the number of earlier requests. 204 stands for items that need no request.
    status: fn(&[u32], usize) -> u16,
    requests: usize,
    delivered: Vec<u32>,
    skipped: Vec<u32>,
}

impl<const BATCH: usize> Cursor for Fake<BATCH> {
    type Item = u32;
    const NAME: &'static str = "fake";
    const BATCH_MAX: usize = BATCH;

    async fn read(&mut self) -> Result<Option<Vec<u32>>, RemoteError> {
        let page: Vec<u32> = (self.read_to..self.end).take(5).collect();
        self.read_to += 5;
        Ok((!page.is_empty()).then_some(page))
    }

    fn may_send(&self, _: &u32) -> bool {
        true
    }

    async fn send(&mut self, items: &[u32]) -> Result<bool, RemoteError> {
        self.requests += 1;
        match (self.status)(items, self.requests - 1) {
            200 => self.delivered.extend(items),
            204 => return Ok(false),
            status => return Err(RemoteError::of_status(status, "refused")),
        }
        Ok(true)
    }

    async fn pass(&mut self, items: &[u32], error: Option<&RemoteError>) -> Result<(), RemoteError> {
        assert_eq!(items[0], self.position, "the cursor passes each item once, in order");
        self.position = items[items.len() - 1] + 1;
        assert_eq!(self.skipped.last() == items.first(), error.is_some(), "only a skipped item is listed");
        Ok(())
    }

    async fn list_skipped(&mut self, item: &u32, _: &str) -> Result<(), RemoteError> {
        assert_eq!(*item, self.position, "an item is listed before the cursor passes it");
        self.skipped.push(*item);
        Ok(())
    }
}

/// Runs the driver 40 times, and counts its failures as the runner does.
async fn after_runs<const BATCH: usize>(end: u32, status: fn(&[u32], usize) -> u16) -> Fake<BATCH> {
    let (delivered, skipped) = Default::default();
    let mut fake = Fake { end, position: 0, read_to: 0, status, requests: 0, delivered, skipped };
    let mut failures = 0;
    for _ in 0..40 {
        fake.read_to = fake.position;
        failures = if deliver(&mut fake, failures).await.is_ok() { 0 } else { failures + 1 };
    }
    fake
}

#[tokio::test]
async fn an_item_that_gets_403_404_or_500_holds_up_no_later_one() {
    let fake = after_runs::<1>(7, |items, _| [200, 403, 200, 404, 200, 500, 200][items[0] as usize]).await;
    assert_eq!((fake.delivered, fake.skipped, fake.position), (vec![0, 2, 4, 6], vec![1, 3, 5], 7));
}

#[tokio::test]
async fn a_series_of_bad_items_that_is_longer_than_a_page_is_passed() {
    let fake = after_runs::<1>(14, |items, _| if items[0] < 12 { 404 } else { 200 }).await;
    assert_eq!((fake.delivered, fake.skipped.len()), (vec![12, 13], 12));
}

#[tokio::test]
async fn a_receiver_that_refuses_everything_loses_nothing() {
    let fake = after_runs::<1>(50, |_, _| 403).await;
    assert_eq!((fake.position, fake.skipped.len()), (0, 0));
    assert_eq!(after_runs::<5>(50, |_, _| 400).await.position, 0);
}

#[tokio::test]
async fn an_outage_gets_only_the_first_item() {
    let fake = after_runs::<1>(5, |items, _| if items[0] == 0 { 503 } else { 200 }).await;
    assert_eq!((fake.requests, fake.position), (40, 0));
}

#[tokio::test]
async fn a_receiver_that_recovers_during_the_search_gets_every_item() {
    let fake = after_runs::<1>(3, |_, requests| if requests < 3 { 403 } else { 200 }).await;
    assert_eq!((fake.delivered, fake.skipped), (vec![1, 0, 2], vec![]));
}

#[tokio::test]
async fn an_item_that_needs_no_request_does_not_show_that_the_receiver_works() {
    let fake = after_runs::<1>(3, |items, _| if items[0] == 1 { 204 } else { 403 }).await;
    assert_eq!(fake.position, 0);
}

#[tokio::test]
async fn only_the_bad_item_of_a_batch_is_skipped() {
    let fake = after_runs::<5>(7, |items, _| if items.contains(&2) { 422 } else { 200 }).await;
    assert_eq!((fake.delivered, fake.skipped), (vec![0, 1, 3, 4, 5, 6], vec![2]));
}

#[tokio::test]
async fn a_batch_that_is_too_large_arrives_in_single_items() {
    let fake = after_runs::<5>(5, |items, _| if items.len() > 1 { 413 } else { 200 }).await;
    assert_eq!((fake.delivered, fake.skipped), (vec![0, 1, 2, 3, 4], vec![]));
}
