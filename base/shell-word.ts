/**
 * Builds a command that a user may paste into a shell. Each value is quoted as one word, and a list as one word for
 * each item. `tools/commands.mjs` finds printed commands that bypass it.
 */
export function shell(
  parts: TemplateStringsArray,
  ...values: readonly (string | number | readonly string[])[]
): string {
  return values.reduce<string>((text, value, at) => {
    const words = (typeof value === 'object' ? value : [String(value)]).map(shellWord);
    return `${words.length === 0 ? text.trimEnd() : text}${words.join(' ')}${parts[at + 1]}`;
  }, parts[0] ?? '');
}

/** Zsh replaces a word that begins with "=" by the path of a program. */
const shellWord = (text: string): string =>
  /^(?!=)[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
