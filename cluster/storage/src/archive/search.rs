//! Searches CDRs. The most selective condition picks candidates from the index, and each candidate is then tested.

use std::collections::BTreeSet;

use tandem_state::names::fold;
use tandem_state::{CallDirection, CallId, Cause, Cdr, Party, TenantId};

use super::catalog::{Term, plain_number};
use super::index::CdrRange;
use super::runs::Position;
use super::{Archive, ArchiveError, CdrQuery, Page, parse_cursor};

/// Conditions on CDRs, all of which must hold. Numbers match without their plus sign and punctuation.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct CdrFilter {
    /// The tenants to search when the query names none. `None` means all.
    pub tenants: Option<BTreeSet<TenantId>>,
    /// The caller's or the callee's number, exactly as it is stored. It restricts a user to one extension's calls.
    pub extension: Option<String>,
    /// The caller's or the callee's number.
    pub number: Option<String>,
    pub from: Option<String>,
    pub to: Option<String>,
    pub trunk: Option<String>,
    pub account_code: Option<String>,
    pub cause: Option<Cause>,
    /// The code of a media fault, or [`CdrFilter::ANY_FAULT`].
    pub fault: Option<String>,
    pub is_answered: Option<bool>,
    pub direction: Option<CallDirection>,
    pub call: Option<CallId>,
    pub endpoint: super::EndpointFilter,
    /// A part of a number, a name, the trunk or the ID, in any case.
    pub text: Option<String>,
}

/// The most CDRs that one search reads. It then returns what it has found, with a cursor to go on from.
const READS_MAX: usize = 20_000;
/// The most index rows that one search looks at.
const ROWS_MAX: usize = 500_000;
/// Shorter numbers are extensions or parts of numbers, in which a leading zero counts.
const PHONE_DIGITS_MIN: usize = 8;
/// The most candidates that are taken from the index at once.
const CHUNK_MAX: usize = 2_000;

impl CdrFilter {
    pub const ANY_FAULT: &str = "any";

    fn term(&self) -> Option<Term<'_>> {
        let number =
            self.from.as_ref().or(self.to.as_ref()).or(self.number.as_ref()).or(self.extension.as_ref());
        let cause = self.fault.as_deref().map(Term::Fault).or(self.cause.and_then(Term::of_cause));
        let cause = cause.or(self.endpoint.needs_impairment().then_some(Term::Impaired));
        number.map(|number| Term::Number(number)).or(cause).or(self.trunk.as_deref().map(Term::Trunk))
    }

    fn matches(&self, cdr: &Cdr) -> bool {
        let (from, to) = (plain_number(&cdr.from.number), plain_number(&cdr.to.number));
        let is = |wanted: &Option<String>, number: &str| {
            wanted.as_ref().is_none_or(|one| plain_number(one) == number)
        };
        self.extension.as_ref().is_none_or(|own| *own == cdr.from.number || *own == cdr.to.number)
            && (is(&self.number, &from) || is(&self.number, &to))
            && is(&self.from, &from)
            && is(&self.to, &to)
            && self.endpoint.matches(cdr)
            && self.trunk.as_ref().is_none_or(|trunk| *trunk == cdr.trunk)
            && self.account_code.as_ref().is_none_or(|code| *code == cdr.account_code)
            && self.cause.is_none_or(|cause| cause == cdr.cause)
            && self.fault.as_deref().is_none_or(|code| {
                cdr.faults.iter().any(|fault| code == Self::ANY_FAULT || code == fault.finding.code())
            })
            && self.is_answered.is_none_or(|is_answered| is_answered == cdr.answer.is_some())
            && self.direction.is_none_or(|direction| direction == cdr.direction)
            && self.text.as_deref().is_none_or(|text| contains_text(cdr, text))
    }
}

fn contains_text(cdr: &Cdr, text: &str) -> bool {
    let lower = text.trim().to_lowercase();
    // A short number would occur in many IDs by chance.
    let is_id = lower.len() >= 16 && cdr.id.contains(&lower);
    is_id || cdr.trunk.to_lowercase().contains(&lower) || party_has_text(&[&cdr.from, &cdr.to], text)
}

/// Whether the text is a part of the name or the number of one of the parties, ignoring case and accents.
pub fn party_has_text(parties: &[&Party], text: &str) -> bool {
    let (text, digits) = (fold(text.trim()), plain_number(text));
    // A phone number may be typed with its national or international prefix, which CDRs do not have.
    let digits = if digits.len() >= PHONE_DIGITS_MIN { digits.trim_start_matches('0') } else { &digits };
    parties.iter().any(|party| {
        [&party.name, &party.number].iter().any(|name| fold(name).contains(&text))
            || (!digits.is_empty() && plain_number(&party.number).contains(digits))
    })
}

impl Archive {
    /// The CDRs that match, newest start first. A page can be short or empty although more follow.
    pub fn search_cdrs(&self, query: &CdrQuery, filter: &CdrFilter) -> Result<Page<Cdr>, ArchiveError> {
        let tenants = query.tenant.map(|one| BTreeSet::from([one])).or_else(|| filter.tenants.clone());
        let is_visible = |tenant: TenantId| tenants.as_ref().is_none_or(|all| all.contains(&tenant));
        let before = query.cursor.as_deref().map(parse_cursor).transpose()?;
        let mut range = CdrRange { tenant: None, since: query.since, until: query.until, before };
        let mut search = Search { filter, limit: query.limit, found: Vec::new(), reads: 0, last: None };
        if let Some(call) = filter.call {
            let cdrs = self.cdrs_of_call(call)?.into_iter().rev();
            let is_wanted =
                |cdr: &Cdr| is_visible(cdr.tenant) && range.contains(cdr.start) && filter.matches(cdr);
            return Ok(Page { items: cdrs.filter(is_wanted).collect(), next_cursor: None });
        }
        let term = filter.term().map(Term::prefix);
        let index = if term.is_some() { self.current_catalog()? } else { self.shared.current_index()? };
        let (mut chunk, mut rows) = (query.limit.saturating_add(1).min(CHUNK_MAX), 0);
        while rows < ROWS_MAX {
            let candidates = match &term {
                Some(prefix) => index.cdrs_under(std::slice::from_ref(prefix), &range, chunk)?,
                None => index.cdrs_of_tenants(tenants.as_ref(), &range, chunk)?,
            };
            for (position, tenant) in &candidates {
                if tenant.is_none_or(is_visible) && !search.offer(self.cdr(position.1)?) {
                    return Ok(search.page(true));
                }
                search.last = Some(*position);
            }
            if candidates.len() < chunk {
                return Ok(search.page(false));
            }
            (range.before, rows, chunk) = (search.last, rows + chunk, (chunk * 4).min(CHUNK_MAX));
        }
        Ok(search.page(true))
    }
}

/// A search in progress.
struct Search<'a> {
    filter: &'a CdrFilter,
    limit: usize,
    found: Vec<Cdr>,
    reads: usize,
    /// The last candidate that is dealt with.
    last: Option<Position>,
}

impl Search<'_> {
    /// Keeps the CDR if it matches. Returns false if it must be left for the next page.
    fn offer(&mut self, cdr: Cdr) -> bool {
        self.reads += 1;
        let is_match = self.filter.matches(&cdr);
        if self.reads > READS_MAX || (is_match && self.found.len() >= self.limit) {
            return false;
        }
        self.found.extend(is_match.then_some(cdr));
        true
    }

    fn page(self, has_more: bool) -> Page<Cdr> {
        let next_cursor = self.last.filter(|_| has_more).map(|(start, seq)| format!("{}.{seq}", start.0));
        Page { items: self.found, next_cursor }
    }
}
