// The addresses of the page that asks before it dials.

export const dialPath = (number: string) => `/dial?number=${encodeURIComponent(number)}`;

/** The address for another program, which replaces `placeholder` with the number. */
export const dialLink = (placeholder: string) => `${location.origin}/dial?number=${placeholder}`;

/**
 * The number in a query, which may be a `tel:` URI. CRMs do not encode the number, so `+` stands for itself, and only
 * digits are accepted: a link must not dial a feature code, which could forward the user's calls.
 */
export function numberIn(query: string): string | undefined {
  const written = /[?&]number=([^&]*)/.exec(query)?.[1] ?? "";
  const unescape = (text: string) => text.replace(/%[0-7][\da-f]/gi, decodeURIComponent).replace(/%c2%a0/gi, " ");
  const uri = unescape(unescape(written)).replace(/^(tel|callto):\/*/i, "");
  const [bare = ""] = uri.split(/[;,]|\s*(?:ext|x)/i);
  const number = bare
    .replace(/^(\s*\+[\d\s+]+)\(0\)/, "$1")
    .replace(/[\s()./-]/g, "")
    .replace(/(?!^)\+/g, "");
  return /^\+?\d{2,20}$/.test(number) ? number : undefined;
}
