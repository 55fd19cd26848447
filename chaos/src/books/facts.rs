//! The shell's reports to the model. Amounts are in millionths, and times in milliseconds.

/// Something that has happened outside the books. `sale` names a call, an SMS or an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fact {
    /// `is_authorised` is false for a call that another cluster has carried.
    CallStarted {
        sale: String,
        tenant: String,
        seconds: u32,
        free_s: u32,
        is_authorised: bool,
    },
    OrderPlaced {
        sale: String,
        tenant: String,
        item: String,
    },
    /// The call has ended, or the order is delivered.
    Completed {
        sale: String,
    },
    SmsSent {
        sale: String,
        tenant: String,
    },
    /// With the amount that each payer got back.
    SmsFailed {
        sale: String,
        refunds: Vec<(String, i64)>,
    },
    Rerated {
        sale: String,
        payer: String,
        credit: i64,
    },
    CallRefunded {
        sale: String,
        payer: String,
        credit: i64,
    },
    /// With the amount that each payer got back.
    OrderUndone {
        sale: String,
        refunds: Vec<(String, i64)>,
    },
    Ported {
        tenant: String,
    },
    Charged {
        tenant: String,
        product: String,
        amount: i64,
    },
    Refunded {
        tenant: String,
        credit: i64,
    },
    /// Money has arrived, or with a negative amount gone back.
    Paid {
        tenant: String,
        amount: i64,
    },
    /// An adjustment or a write-off.
    Adjusted {
        tenant: String,
        credit: i64,
    },
    /// A positive adjustment or a write-off is reversed.
    Reclaimed {
        tenant: String,
        debit: i64,
    },
    /// The job has run, and issued these invoices.
    Billed(Vec<Document>),
    Credited {
        note: Document,
        invoice: String,
        amount: i64,
        names_line: bool,
    },
    Deleted {
        tenant: String,
        lost_payments: usize,
    },
}

/// An invoice or credit note, as it is printed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Document {
    pub(super) number: String,
    pub(super) tenant: String,
    pub(super) issuer: String,
    pub(super) until: u64,
    pub(super) lines: Vec<Line>,
    /// The name, rate and amount of each tax.
    pub(super) taxes: Vec<(String, i64, i64)>,
    /// The part of the taxes that gross prices include.
    pub(super) included: i64,
    pub(super) total: i64,
    /// The amount that it asks the customer to pay.
    pub(super) due: i64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Line {
    /// Such as `Calls` or `OneTime`.
    pub(super) kind: String,
    /// The reseller's customer that the description names.
    pub(super) customer: String,
    pub(super) quantity: String,
    pub(super) net: i64,
    pub(super) corrects: Option<String>,
}

/// The things with a monthly fee that a tenant can use.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Service {
    pub(super) plans: Vec<String>,
    pub(super) addons: Vec<String>,
    /// Each DID, and whether it was sold with a price.
    pub(super) dids: Vec<(String, bool)>,
    pub(super) extensions: u32,
    pub(super) is_terminated: bool,
}

/// An account as Tandem shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct AccountView {
    pub(super) tenant: String,
    pub(super) balance: i64,
    /// The sum of all ledger entries, and of those in the account `tax`.
    pub(super) ledger_sum: i64,
    pub(super) ledger_tax: i64,
    pub(super) service: Service,
}

/// A row of the invoice list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Listed {
    pub(super) number: String,
    pub(super) total: i64,
    /// Its files, dates and owner.
    pub(super) fingerprint: [u64; 6],
    pub(super) open: i64,
    pub(super) written_off: i64,
    pub(super) is_paid: bool,
}

impl Document {
    pub(super) fn tax(&self) -> i64 {
        self.taxes.iter().map(|(.., tax)| tax).sum()
    }
}
