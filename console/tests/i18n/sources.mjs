// Reads the texts of the console's sources: those that go through `t` or `rich`, and those that should.

import { readFileSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

export const SOURCES = fileURLToPath(new URL("../../src/", import.meta.url));

/** The files that may hold literal English, by the start of their path: only the provider's own staff see them. */
export const STAFF_ONLY = `
  announcements/Announcement announcements/routes revenue/BelowCost
  hep/ migration/ object-stores/ push/ reference/ shares/
  carriers/AreaCodes carriers/ExchangeRates carriers/bill/ carriers/trunks/
  commerce/SetupSteps commerce/Shipments commerce/Tasks commerce/signup/ commerce/accounting/BankAccounts
  commerce/catalog/AddHandsets commerce/catalog/Handsets commerce/catalog/Product commerce/catalog/RedirectServices
  commerce/numbers/Inventory commerce/numbers/Ranges commerce/numbers/Suppliers
  commerce/payments/Dunning commerce/payments/Gateways commerce/payments/PaymentSettings commerce/payments/TaxRules
  commerce/numbers/PublicNumbers
  certificates/AllCertificates crm/connections/TemplateList
  customers/page/RerateDialog customers/settings/OldSystem customers/settings/DeleteCustomer
  dashboard/AlertHistory dashboard/AlertSilences dashboard/AlertThresholds dashboard/GettingStarted
  pbx/extensions/NewPbx
  pbx/phones/firmware/ pbx/phones/overrides/ privacy/Retention quality-reports/Deny shop/ports/ProgressDialog
  shell/purposes/provider sms/Gateway speech/PromptSet speech/Service stir/Profiles stir/fields stir/routes
  system/access/Au system/access/Bans system/access/Staff system/access/Tokens system/access/roles
  system/settings/CdrFeeds system/settings/Inner system/settings/Mail system/settings/Settings system/settings/Spend
  system/settings/Sip
  system/cluster/ system/demo/ system/resourceTexts system/routes trash/AllTrash
`
  .trim()
  .split(/\s+/);

/**
 * The service worker and the build have no catalogue, the selector names each language in that language, and the
 * search's words have a file for each language.
 */
const WITHOUT_CATALOGUE = [
  "failover/worker",
  "failover/notifications",
  "i18n/numbering",
  "i18n/language",
  "shell/tasks/words/",
];

export const sourceFiles = () =>
  readdirSync(SOURCES, { recursive: true }).filter((path) => /\.tsx?$/.test(path) && !path.endsWith(".d.ts"));

export const mustTranslate = (path) => ![...STAFF_ONLY, ...WITHOUT_CATALOGUE].some((start) => path.startsWith(start));

export const parseSource = (path, text = readFileSync(SOURCES + path, "utf8")) =>
  ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);

/** Names that are the same in each language, and terms of protocols. */
const NAMES =
  /\b(Tandem|Microsoft( 365| Teams| Entra ID)?|Teams|Outlook|Google|Yealink|Polycom|Poly|Grandstream|Snom|Cisco|Fanvil|Stripe|American Express|Opus|Bearer|Enter(?=$)|Ctrl|Esc|Call-ID|Content-Type|Idempotency-Key|If-Match|ms|kHz|kB|dB)\b/g;
/** Properties whose value is always shown. */
const SHOWN =
  /^(aria-label|label|title|placeholder|description|header|hint|alt|message|success|noun|nothingFoundMessage|\w+Label)$/;
/** Properties whose value is never shown. */
const HIDDEN =
  /^(className|style|styles|key|d|rel|autoComplete|accept|transform|flex|needs|headers|data-.*|allow|bd|queryKey|schema)$/;
const HIDDEN_CALLS =
  /^(console\.\w+|.*\.(startsWith|endsWith|getHeader|hasHeader|querySelector(All)?|closest)|matchMedia|useMediaQuery|RegExp|verbatim)$/;
const CODE = /^(Code|Kbd|code|kbd)$/;

export const isTranslation = (node) => ts.isCallExpression(node) && /^(t|rich)$/.test(node.expression.getText());

/** The value of a string literal, or of a sum of them. */
export function literalOf(node) {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (!ts.isBinaryExpression(node) || node.operatorToken.kind !== ts.SyntaxKind.PlusToken) return undefined;
  const [left, right] = [literalOf(node.left), literalOf(node.right)];
  return left === undefined || right === undefined ? undefined : left + right;
}

const isChoice = (node) =>
  ts.isConditionalExpression(node) ||
  ts.isParenthesizedExpression(node) ||
  (ts.isBinaryExpression(node) && /^(\?\?|\|\||&&|\+)$/.test(node.operatorToken.getText()));

/** Whether `node` is rendered as it is: as a child of an element, or as a property such as `label`. */
function isShown(node) {
  const { parent } = node;
  if (isChoice(parent)) return isShown(parent);
  if (ts.isJsxExpression(parent)) return !ts.isJsxAttribute(parent.parent) || isShown(parent);
  return (ts.isJsxAttribute(parent) || ts.isPropertyAssignment(parent)) && SHOWN.test(parent.name.getText());
}

/** Whether nothing below `node` is a text for the user. */
export function isHidden(node) {
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node) || ts.isTypeNode(node)) return true;
  if (ts.isJsxAttribute(node) || ts.isPropertyAssignment(node)) return HIDDEN.test(node.name.getText());
  if (ts.isJsxElement(node)) return CODE.test(node.openingElement.tagName.getText());
  return (ts.isCallExpression(node) || ts.isNewExpression(node)) && HIDDEN_CALLS.test(node.expression.getText());
}

const isKey = (node) =>
  (node.parent.name === node && !/^[A-Z][a-z]+ [a-z]/.test(node.text)) ||
  ts.isCaseClause(node.parent) ||
  ts.isElementAccessExpression(node.parent) ||
  (ts.isBinaryExpression(node.parent) && /^([!=]==|in)$/.test(node.parent.operatorToken.getText()));

/** Whether `node` is a literal that reads like English. It is a heuristic, which lets most API names pass. */
export function isProse(node) {
  const text = ts.isTemplateExpression(node)
    ? [node.head, ...node.templateSpans.map((span) => span.literal)].map((part) => part.text).join("0")
    : ts.isJsxText(node)
      ? node.text.replace(/&\w+;/g, " ")
      : literalOf(node);
  if (text === undefined || isKey(node)) return false;
  const words = text
    .replace(NAMES, "")
    .replace(/\S*(\w[/@_=:.]\w|:\/\/|\w\(|--)\S*|(^|\s)[/.#]\w\S*|^(Mon-Fri|Allow:|Replaces:) .*|^use[A-Z].*/g, "");
  if (ts.isJsxText(node) || isShown(node)) return /[a-z]{2}/.test(words);
  return /(^|\s)[A-Z][a-z]+(?![A-Za-z])|[\w,] [a-z]{2,}\b|\b[a-z]{2,} [\w"“(]/.test(words);
}

/** The `translated` texts of a source with the names of their values, and its `literal` texts. */
export function textsOf(source) {
  const [translated, literal] = [[], []];
  const at = (node) => `${source.fileName}:${source.getLineAndCharacterOfPosition(node.getStart()).line + 1}`;
  const visit = (node, isSilent) => {
    if (isTranslation(node)) {
      const [text, values] = node.arguments;
      const names = values ? values.properties?.map((property) => property.name?.getText()) : [];
      translated.push({ at: at(node), text: literalOf(text), names });
      return values && visit(values, isSilent);
    }
    const isLiteral = !isSilent && isProse(node);
    if (isLiteral) literal.push(`${at(node)}: ${node.getText().trim()}`);
    ts.forEachChild(node, (child) => void visit(child, isSilent || isLiteral || isHidden(node)));
  };
  visit(source, false);
  return { translated, literal };
}
