//! The commerce commands of the version 3 sample log. They fill every table and resource type of commerce.

use serde_json::{Value, json};
use tandem_state::billing::money::Money;
use tandem_state::billing::{InvoiceFiles, MonthBill};
use tandem_state::commerce::*;
use tandem_state::config::*;
use tandem_state::{ClusterTime, Command, FileHash, PeriodBounds, TenantId};

const ACME: TenantId = TenantId(1);
const SUPPLIED: &str = "+441614960000";
const PORTED: &str = "+441134960000";

fn put<T: ResourceTable>(tenant: &str, resource: Value) -> ConfigChange {
    ConfigChange::put(tenant, serde_json::from_value::<T>(resource).unwrap())
}

fn address() -> Value {
    json!({"name": "Acme Ltd", "street": "2 Main Street", "postcode": "EC1A 1BB", "city": "London", "country": "GB"})
}

fn catalogue() -> Command {
    let invoices = json!({"issuer": "us", "tax_percent": "20", "pricing": "net", "vat_id": "GB123456789",
        "postal_address": address(), "due_days": 0, "dunning": "strict"});
    let account = json!({"balance": "9.00", "rate_deck": "retail", "invoices": invoices});
    let rules = json!({"country": "44", "emergency": ["999"]});
    let changes = vec![
        put::<RateDeck>("", json!({"name": "retail", "currency": "GBP"})),
        put::<Issuer>(
            "",
            json!({"name": "us", "postal_address": address(), "iban": "GB33BUKB20201555555555"}),
        ),
        put::<Plan>(
            "",
            json!({"name": "office", "currency": "GBP", "monthly": "50", "public": true, "per_extension": "2"}),
        ),
        put::<DunningPolicy>(
            "",
            json!({"name": "strict", "steps": [{"after_days": 0, "action": "restrict"}]}),
        ),
        put::<NumberSupplier>("", json!({"name": "api", "kind": "telnyx", "api_key": "key"})),
        put::<NumberRange>("", json!({"name": "london", "first": "+442079460100", "last": "+442079460199"})),
        put::<Product>("", json!({"name": "did", "currency": "GBP", "setup": "2", "monthly": "1"})),
        put::<Product>("", json!({"name": "ivr", "kind": "addon", "currency": "GBP", "features": ["menu"]})),
        put::<Product>(
            "",
            json!({"name": "t54w", "kind": "hardware", "currency": "GBP", "vendor": "yealink", "model": "t54w"}),
        ),
        put::<Handset>("", json!({"mac": "001565000001", "product": "t54w", "serial": "1"})),
        put::<RedirectService>("", json!({"name": "ymcs", "client_id": "1", "client_secret": "key"})),
        put::<PaymentGateway>("", json!({"name": "card", "secret_key": "key", "webhook_secret": "whsec"})),
        put::<SignupPage>(
            "",
            json!({"name": "main", "sip_domain": "example", "currency": "GBP", "dial_rules": rules, "account": account}),
        ),
        put::<Tenant>(
            "acme",
            json!({"name": "acme", "domain": "acme.example", "currency": "GBP", "account": account}),
        ),
        put::<ResalePrice>("acme", json!({"name": "did", "monthly": "3"})),
    ];
    Command::Configure { changes }
}

fn number(number: &str) -> OrderLine {
    let offer =
        SupplierOffer { supplier: "api".into(), monthly_cost: Money(300_000), currency: "USD".into() };
    let (to, offer) = (Some(NumberTarget::Extension("101".into())), Some(offer));
    OrderLine { number: number.into(), to, offer, ..OrderLine::default() }
}

fn month(begins: u64, ends: u64) -> Command {
    let (month_begins, month_ends) = (ClusterTime(begins), ClusterTime(ends));
    Command::OpenPeriods {
        periods: vec![PeriodBounds {
            tenant: ACME,
            day_ends: month_ends,
            month_ends,
            month_begins,
            days: None,
        }],
    }
}

/// Each command with its second. The ID of a new record is the time of its command in milliseconds.
pub(crate) fn commands() -> Vec<(u64, Command)> {
    let act = |action| Command::from(Action::Tenant(ACME, action));
    let file = FileHash([7; 32]);
    let files = |number: &str| InvoiceFiles {
        number: number.into(),
        document: file,
        pdf: file,
        due: ClusterTime(40_000),
        ..InvoiceFiles::default()
    };
    let document = |kind| {
        let (name, media_type) = ("scan.pdf".into(), "application/pdf".into());
        act(TenantAction::AddPortDocument(25_000, PortDocument { kind, name, media_type, bytes: 9, file }))
    };
    let holder =
        serde_json::from_value(json!({"address": address(), "contact": "Ann", "pin": "1234"})).unwrap();
    let form = PortForm { numbers: vec![(PORTED.into(), number("").to)], holder, ..PortForm::default() };
    let (state, foc) = (PortState::Scheduled, Some(ClusterTime(99_000)));
    let scheduled =
        PortUpdate { number: PORTED.into(), state, foc, supplier_ref: "7".into(), reason: String::new() };
    let plan = OrderLine { plan: "office".into(), ..OrderLine::default() };
    let addon = OrderLine { product: "ivr".into(), ..OrderLine::default() };
    let checkout = NewPayment { amount: Money(5_000_000), saves_card: true, ..NewPayment::default() };
    let card = Some(Card { id: "pm_1".into(), last4: "4242".into(), ..Card::default() });
    let paid = GatewayReport {
        intent: "pi_1".into(),
        state: Some(PaymentState::Succeeded),
        card,
        ..GatewayReport::default()
    };
    let (until, total) = (ClusterTime(40_000), Some(Money(60_000_000)));
    let bill = MonthBill {
        tenant: ACME,
        until,
        booked: Money(4_000_000),
        added_tax: Money(10_000_000),
        total,
        files: Some(files("00000001")),
        nth: 0,
    };
    let (invoice, amount, reason) = ("00000001".into(), Money(1_000_000), "outage".to_owned());
    vec![
        (20, catalogue()),
        (21, month(20_000, 40_000)),
        (22, act(TenantAction::PlaceOrder(vec![number("+442079460100"), number(SUPPLIED), plan, addon]))),
        (
            23,
            act(TenantAction::ReportDelivery {
                order: 22_000,
                item: 1,
                report: DeliveryReport::Delivered("7".into()),
            }),
        ),
        (24, act(TenantAction::PlaceOrder(vec![number("+441614960001")]))),
        (25, act(TenantAction::CreatePort(Box::new(form)))),
        (26, document(PortDocumentKind::Loa)),
        (27, document(PortDocumentKind::Bill)),
        (28, act(TenantAction::SubmitPort(25_000))),
        (29, act(TenantAction::UpdatePort { port: 25_000, revision: Some(1), updates: vec![scheduled] })),
        (30, act(TenantAction::StartPayment(checkout))),
        (31, act(TenantAction::ReportPayment(30_000, Box::new(paid)))),
        (32, act(TenantAction::RefundPayment { payment: 30_000, amount, reason: reason.clone() })),
        (33, Command::Configure { changes: vec![ConfigChange::remove::<Number>("acme", SUPPLIED)] }),
        (40, month(40_000, 80_000)),
        (41, Action::BillMonths(vec![bill]).into()),
        (
            42,
            act(TenantAction::IssueCreditNote {
                invoice,
                amount,
                reason,
                files: Box::new(files("00000002")),
            }),
        ),
        (43, Action::Review(vec![ACME]).into()),
    ]
}
