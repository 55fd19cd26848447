//! The steps of a provider's year. A transcript has one on each line: a verb, up to two words, and a number.
//!
//! `#0` is the tenant's newest call, order, invoice or payment, and `#1` the one before it. A step that Tandem refuses
//! changes nothing.

use std::fmt;
use std::str::FromStr;

use jiff::Timestamp;

/// Amounts, rates and counts are in millionths.
pub const ONE: i64 = 1_000_000;
pub const CENT: i64 = ONE / 100;
/// 2027-01-01T00:00:00Z, when each year begins.
pub const START_MS: u64 = 1_798_761_600_000;
pub const DAY_MS: u64 = 86_400_000;
/// The leader closes a month this long after its end.
pub const CLOSING_LAG_MS: u64 = 1_000;

macro_rules! verbs {
    ($($verb:ident $word:literal $usage:literal,)*) => {
        /// The action of a step.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Verb {
            $(#[doc = concat!("`", $word, "`: ", $usage)] $verb,)*
        }

        impl Verb {
            pub const ALL: &[Verb] = &[$(Verb::$verb,)*];

            pub fn word(self) -> &'static str {
                match self {
                    $(Verb::$verb => $word,)*
                }
            }
        }
    };
}

verbs! {
    At "at" "TIME. Time passes: calls end, months close, and dunning and automatic payments run.",
    Bill "bill" "The job invoices all closed periods.",
    Upgrade "upgrade" "Activates the newest state machine version.",
    Price "price" "ITEM.FIELD AMOUNT. A reseller's price is RESELLER.ITEM.",
    Issuer "issuer" "NAME PREFIX. Creates or changes an issuer. Without a prefix, it uses the common series.",
    RemoveIssuer "remove-issuer" "NAME",
    Close "close" "ISSUER DAYS. Closes its books, or all books, before the day that is so many days ago.",
    Join "join" "TENANT RESELLER BALANCE. Staff create a tenant with one DID, which `us` invoices without tax.",
    SignUp "sign-up" "TENANT PLAN PAYMENT",
    Delete "delete" "TENANT",
    Zone "zone" "TENANT ZONE. At version 4, which bills such a month twice, the upgrade follows at once.",
    InvoiceBy "invoice-by" "TENANT ISSUER. Without an issuer, the tenant gets no invoices.",
    Tax "tax" "TENANT net|gross PERCENT",
    Levy "levy" "TENANT PRODUCT PERCENT. A second tax, on one kind of product.",
    Category "category" "TENANT standard|export|reverse_charge",
    Surcharge "surcharge" "TENANT number|extension AMOUNT",
    Reseller "reseller" "TENANT RESELLER. Without a reseller, it is a direct customer.",
    Limit "limit" "TENANT AMOUNT. Sets the credit limit.",
    Assign "assign" "TENANT PLAN. Staff replace all plans. `support` is added to them instead.",
    Extensions "extensions" "TENANT COUNT",
    Terminate "terminate" "TENANT",
    Resume "resume" "TENANT",
    Call "call" "TENANT SECONDS. It is answered at once, and ends when the time has passed.",
    Salvage "salvage" "TENANT SECONDS. Imports the CDR of a lost node.",
    Rerate "rerate" "TENANT #CALL CREDIT. The reseller is credited half as much.",
    RefundCall "refund-call" "TENANT #CALL AMOUNT. Without an amount, the call's cost.",
    Sms "sms" "TENANT",
    FailSms "fail-sms" "TENANT. The carrier refuses the oldest message that waits.",
    Order "order" "TENANT ITEM. A plan, an add-on, a `did` from stock, or a `supplied` one.",
    Deliver "deliver" "TENANT. The supplier delivers a number. With `failed`, it cannot.",
    Undo "undo" "TENANT #ORDER",
    KeepPlan "keep-plan" "TENANT. Withdraws a downgrade.",
    Release "release" "TENANT ITEM. Gives up an add-on or a `did`.",
    Port "port" "TENANT. Ports a number in.",
    Charge "charge" "TENANT PRODUCT AMOUNT. A one-off charge, or a discount.",
    Refund "refund" "TENANT AMOUNT",
    Adjust "adjust" "TENANT AMOUNT",
    TopUp "top-up" "TENANT AMOUNT",
    Settle "settle" "TENANT. Brings the balance to zero.",
    WriteOff "write-off" "TENANT #INVOICE AMOUNT. Without an invoice, of the debt. Without an amount, all of it.",
    CreditNote "credit-note" "TENANT #INVOICE PERCENT",
    CreditLine "credit-line" "TENANT #INVOICE LINE. A credit note for the rest of a line. The count wraps around.",
    Transfer "transfer" "TENANT #INVOICE AMOUNT. Without an amount, it pays the invoice's total.",
    Statement "statement" "TENANT #INVOICE AMOUNT. Such a transfer, of up to 40 days ago, imported twice.",
    Line "line" "TENANT AMOUNT. Its seller's statement has a line that nobody assigns. A negative one is outgoing.",
    ShowEntered "show-entered" "TENANT. A statement has its newest entered transfer or refund.",
    CorrectLine "correct-line" "TENANT #LINE PURPOSE. Staff unassign a line of its seller. With 0, it goes to the tenant.",
    Reverse "reverse" "TENANT #ENTRY. Of its top-ups, entered transfers, adjustments and write-offs.",
    Card "card" "TENANT AMOUNT. Starts a payment that saves the card.",
    AutoTopUp "auto-top-up" "TENANT AMOUNT",
    Confirm "confirm" "TENANT. The pending card payments succeed. With `failed`, they fail.",
    PayBack "pay-back" "TENANT #PAYMENT PERCENT",
    Chargeback "chargeback" "TENANT #PAYMENT",
    Reinstate "reinstate" "TENANT. The provider wins a dispute.",
}

/// One line of a transcript.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    pub verb: Verb,
    /// Usually the tenant.
    pub subject: String,
    pub item: String,
    pub amount: i64,
}

/// A provider's year.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Scenario {
    /// The transcript then begins with the line `version 4`.
    pub starts_at_version_4: bool,
    pub steps: Vec<Step>,
}

impl Step {
    pub fn new(verb: Verb, subject: &str, item: &str, amount: i64) -> Step {
        Step { verb, subject: subject.to_owned(), item: item.to_owned(), amount }
    }

    pub fn at(ms: u64) -> Step {
        Step::new(Verb::At, &timestamp(ms).to_string(), "", 0)
    }

    /// The time of an `at` step.
    pub fn time(&self) -> Option<u64> {
        self.subject.parse::<Timestamp>().ok()?.as_millisecond().try_into().ok()
    }

    /// The number as a count of seconds or extensions.
    pub fn count(&self) -> u32 {
        u32::try_from(self.amount / ONE).unwrap_or(0)
    }

    /// The record that `#n` names, of a list that begins with the oldest. The count wraps around.
    pub fn pick<T>(&self, all: impl Iterator<Item = T>) -> Option<T> {
        let mut all: Vec<T> = all.collect();
        let nth = self.item.strip_prefix('#')?.parse::<usize>().ok()?.checked_rem(all.len())?;
        Some(all.swap_remove(all.len() - 1 - nth))
    }
}

pub(super) fn timestamp(ms: u64) -> Timestamp {
    i64::try_from(ms).ok().and_then(|ms| Timestamp::from_millisecond(ms).ok()).unwrap_or(Timestamp::MAX)
}

/// Millionths as a decimal number.
pub(super) fn decimal(amount: i64) -> String {
    let (sign, size) = (if amount < 0 { "-" } else { "" }, amount.abs());
    let text = format!("{sign}{}.{:06}", size / ONE, size % ONE);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn parse_decimal(text: &str) -> Option<i64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    format!("{whole}{fraction:0<6}").parse().ok()
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let amount = if self.amount == 0 { String::new() } else { decimal(self.amount) };
        f.write_str(self.verb.word())?;
        let mut words = [&self.subject, &self.item, &amount].into_iter().filter(|word| !word.is_empty());
        words.try_for_each(|word| write!(f, " {word}"))
    }
}

impl FromStr for Step {
    type Err = String;

    fn from_str(line: &str) -> Result<Step, String> {
        let mut words: Vec<&str> = line.split_whitespace().collect();
        let amount = words.last().and_then(|word| parse_decimal(word));
        words.truncate(words.len() - usize::from(amount.is_some()));
        let word = |nth: usize| words.get(nth).copied().unwrap_or_default();
        let verb = Verb::ALL.iter().find(|verb| verb.word() == word(0) && words.len() <= 3);
        Ok(Step::new(*verb.ok_or(format!("{line:?} is not a step"))?, word(1), word(2), amount.unwrap_or(0)))
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.starts_at_version_4 {
            writeln!(f, "version 4")?;
        }
        self.steps.iter().try_for_each(|step| writeln!(f, "{step}"))
    }
}

impl FromStr for Scenario {
    type Err = String;

    /// A line that begins with `#` is a comment.
    fn from_str(text: &str) -> Result<Scenario, String> {
        let mut lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).peekable();
        let starts_at_version_4 = lines.next_if_eq(&"version 4").is_some();
        Ok(Scenario { starts_at_version_4, steps: lines.map(str::parse).collect::<Result<_, _>>()? })
    }
}
