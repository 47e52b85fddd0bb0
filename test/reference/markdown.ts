/** Formats a text as code. */
export const code = (text: string): string => `\`${text}\``;

/** Formats words as a list of code, separated by commas. */
export const codeList = (words: Iterable<string>): string => [...words].map(code).join(', ');

/** Escapes the characters of a help text that Markdown would interpret. Spans of code stay as they are. */
export const escapeText = (text: string): string =>
  text.replace(/`[^`]*`|[*<]/g, (found) => (found.length === 1 ? `\\${found}` : found));

/** Wraps a paragraph at 120 columns. */
export const wrap = (text: string): string => text.replace(/(.{1,120})(?: |\n|$)/g, '$1\n').trimEnd();

/** Joins the paragraphs that are not empty. */
export const paragraphs = (parts: readonly string[]): string => parts.filter(Boolean).join('\n\n');

/** Formats a table, or returns '' if it has no rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  return [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n');
}

/** The generated parts of a page, by the name in their marker. */
export type Blocks = Readonly<Record<string, string>>;
