/** Matches the characters that control a terminal, end a line, or reorder the text around them. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/** Returns a user's text as one line that is safe for a terminal. Control characters are percent-encoded. */
export const printable = (line: string): string => line.replace(CONTROLS, (found) => encodeURIComponent(found));

/** Like `printable`, but for prose, whose line breaks become spaces. */
export const printableProse = (text: string): string => printable(text.replaceAll('\n', ' '));

/** Returns indented JSON in which all control characters of strings are escaped, not only those that JSON forbids. */
export const printableJson = (
  value: unknown,
  write = (data: unknown, indent: number): string => JSON.stringify(data, undefined, indent),
): string =>
  write(value, 2).replace(CONTROLS, (found) =>
    found === '\n' ? found : `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
