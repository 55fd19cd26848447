/** An HTTP URL, without the punctuation of the sentence around it. A pair of parentheses belongs to the URL. */
const LINK = /(\bhttps?:\/\/(?:[^\s<>"()\p{Cf}]|\([^\s<>"()\p{Cf}]*\))+(?<![.,;:!?'\]”’»]))/iu;

/** A message's text, in which each HTTP URL is a link. */
export function LinkedText({ text }: { text: string }) {
  return text.split(LINK).map((part, index) =>
    index % 2 === 1 ? (
      <a key={index} href={part} target="_blank" rel="noopener noreferrer">
        {part}
      </a>
    ) : (
      part
    ),
  );
}
