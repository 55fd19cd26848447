// Counts the parts of an SMS as the server does (3GPP TS 23.038 and 23.040).

const GSM_BASIC = new Set(
  "@£$¥èéùìòÇ\nØø\rÅåΔ_ΦΓΛΩΠΨΣΘΞÆæßÉ !\"#¤%&'()*+,-./0123456789:;<=>?" +
    "¡ABCDEFGHIJKLMNOPQRSTUVWXYZÄÖÑÜ§¿abcdefghijklmnopqrstuvwxyzäöñüà",
);
/** Each of these takes two septets. */
const GSM_EXTENDED = new Set("\f^{}\\[~]|€");

export const SMS_PARTS_MAX = 10;

export interface SmsSize {
  parts: number;
  /** The characters that still fit into the last part. */
  left: number;
  isUnicode: boolean;
}

export function smsSize(text: string): SmsSize {
  const characters = Array.from(text);
  const isUnicode = characters.some((one) => !GSM_BASIC.has(one) && !GSM_EXTENDED.has(one));
  const widths = characters.map((one) => (isUnicode ? one.length : GSM_EXTENDED.has(one) ? 2 : 1));
  const [single, concatenated] = isUnicode ? [70, 67] : [160, 153];
  const total = widths.reduce((sum, width) => sum + width, 0);
  if (total <= single) return { parts: 1, left: single - total, isUnicode };
  let [parts, left] = [1, concatenated];
  for (const width of widths) {
    // A character is never split between two parts.
    if (width > left) [parts, left] = [parts + 1, concatenated];
    left -= width;
  }
  return { parts, left, isUnicode };
}
