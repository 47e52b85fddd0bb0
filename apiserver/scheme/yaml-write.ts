import type { Json } from './json.ts';
import { plainScalar } from './yaml-scalars.ts';

/**
 * Writes a value as block-style YAML that readers of YAML 1.1 and 1.2 both understand. The library's writer takes ten
 * times as long. Returns undefined if indentation makes the text longer than `maxLength`.
 */
export function writeYaml(value: Json, maxLength = Number.POSITIVE_INFINITY): string | undefined {
  const lines: string[] = [];
  let length = 0;
  const add = (line: string): void => {
    length += line.length + 1;
    lines.push(line);
  };
  /** `head` precedes the value on its line: indentation, dashes, and a key if `hasKey`. */
  const write = (inner: Json, head: string, indent: string, hasKey: boolean): void => {
    const names = typeof inner === 'object' && inner !== null && !Array.isArray(inner) ? Object.keys(inner) : undefined;
    const count = names?.length ?? (Array.isArray(inner) ? inner.length : 0);
    if (count === 0) {
      const start = hasKey ? `${head} ` : head;
      if (typeof inner !== 'string' || head === '' || !isLiteral(inner)) add(start + scalarOf(inner));
      else {
        add(start + (inner.endsWith('\n') ? '|' : '|-'));
        for (const line of inner.replace(/\n$/, '').split('\n')) add(line === '' ? '' : indent + line);
      }
      return;
    }
    if (hasKey) add(head);
    const below = `${indent}  `;
    for (let i = 0; i < count && length <= maxLength; i++) {
      const start = i > 0 || hasKey ? indent : head;
      const name = names?.[i];
      const child = (inner as Record<string | number, Json>)[name ?? i] as Json;
      if (name === undefined) write(child, `${start}- `, below, false);
      else {
        const key = scalarOf(name);
        if (key.length > MAX_KEY_LENGTH) add(`${start}? ${key}`);
        write(child, key.length > MAX_KEY_LENGTH ? `${indent}:` : `${start}${key}:`, below, true);
      }
    }
  };
  write(value, '', '', false);
  return length > maxLength ? undefined : `${lines.join('\n')}\n`;
}

/** YAML allows 1,024 characters for a key that is not marked as one, which libyaml counts in bytes. */
const MAX_KEY_LENGTH = 256;

/** Printable ASCII that does not begin with an indicator. */
const PLAIN = /^(?:[\w/$(]|\.[/a-zA-Z]|--?[a-zA-Z])[ -~]*$/;
const NOT_PLAIN = /: | #|[: ]$/;
/** Numbers of any size or base, and times, which some readers would not take as text. */
const TYPED = /^-?(?:0[xob][\da-f_]*$|[\d_:]*(?:\.[\d_]*)?(?:e[-+]?\d+)?$|\d{4}-\d\d?-\d\d?(?:$|[t ]))/i;
/** Characters that JSON leaves as they are, but YAML forbids or reads as line breaks. */
const UNPRINTABLE = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;

function scalarOf(value: Json): string {
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? '[]' : '{}';
  if (typeof value !== 'string') return String(value);
  if (PLAIN.test(value) && !NOT_PLAIN.test(value) && !TYPED.test(value) && plainScalar(value) === value) return value;
  return JSON.stringify(value).replace(UNPRINTABLE, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Reports whether a text can be written line by line, without an indicator for its indentation or final lines. */
const isLiteral = (text: string): boolean =>
  text.includes('\n') && !/^\s|[\t ]\n|[\t ]$|\n\n$|(?![\t\n])[\p{C}\p{Zl}\p{Zp}]/u.test(text);
