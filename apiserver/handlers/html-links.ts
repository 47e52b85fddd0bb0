import { HANDLER_LIMITS } from './limits.ts';

/** The elements on which each attribute holds a URL. Source: the attribute indexes of HTML 4 and 5. */
const ELEMENTS: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    action: ['form'],
    background: ['body'],
    cite: ['blockquote', 'del', 'ins', 'q'],
    classid: ['object'],
    codebase: ['applet', 'object'],
    data: ['object'],
    formaction: ['button', 'input'],
    href: ['a', 'area', 'base', 'link'],
    icon: ['command'],
    longdesc: ['frame', 'iframe', 'img'],
    manifest: ['html'],
    poster: ['video'],
    profile: ['head'],
    src: ['audio', 'embed', 'frame', 'iframe', 'img', 'input', 'script', 'source', 'video'],
    usemap: ['img', 'input', 'object'],
  }),
);

/** The end of each construct whose content is not markup. */
const RAW_ENDS: ReadonlyMap<string, RegExp> = new Map([
  ['!--', /-->/g],
  ...['script', 'style', 'textarea', 'title'].map((name) => [name, new RegExp(`</${name}`, 'gi')] as const),
]);
const LONGEST_MARK = '</textarea'.length;

/** Matches the start of a comment, or a start tag. The end of the text also ends a tag, so it never backtracks. */
const MARKUP = /<!--|<([a-z][^\s/>]*)(?:=\s*"[^"]*"?|=\s*'[^']*'?|[^>])*(>?)/gi;
const ATTRIBUTE = /([^\s=/>]+)(?:(\s*=\s*)("[^"]*"|'[^']*'|[^\s>]*))?/g;

type Rewrite = (url: string) => string;

/** Rewrites the URLs in the tags of an HTML stream. All other bytes stay as they are. */
export async function* rewriteLinks(html: AsyncIterable<Buffer>, rewrite: Rewrite): AsyncGenerator<Buffer> {
  let state: ScanState = { rest: '', rawEnd: undefined };
  for await (const chunk of html) {
    const { output, ...next } = scan({ ...state, rest: state.rest + chunk.toString('latin1') }, rewrite);
    state = next;
    if (output !== '') yield Buffer.from(output, 'latin1');
  }
  if (state.rest !== '') yield Buffer.from(state.rest, 'latin1');
}

interface ScanState {
  /** Text whose meaning depends on the next chunk. */
  readonly rest: string;
  /** Set inside a comment, a script or the like. */
  readonly rawEnd: RegExp | undefined;
}

function scan({ rest: text, rawEnd }: ScanState, rewrite: Rewrite): ScanState & { readonly output: string } {
  let output = '';
  let position = 0;
  const stopAt = (end: number) => ({ output: output + text.slice(position, end), rest: text.slice(end), rawEnd });
  for (;;) {
    const pattern = rawEnd ?? MARKUP;
    pattern.lastIndex = position;
    const found = pattern.exec(text);
    if (found === null) return stopAt(Math.max(position, text.length - LONGEST_MARK));
    const [markup, name = '!--', close] = found;
    if (close === '') return stopAt(markup.length > HANDLER_LIMITS.maxHeldTagBytes ? text.length : found.index);
    output += text.slice(position, found.index) + (close ? rewriteTag(markup, name.toLowerCase(), rewrite) : markup);
    position = found.index + markup.length;
    rawEnd = rawEnd === undefined ? RAW_ENDS.get(name.toLowerCase()) : undefined;
  }
}

const rewriteTag = (tag: string, element: string, rewrite: Rewrite): string =>
  tag.replace(ATTRIBUTE, (whole, name: string, equals: string, value: string | undefined) => {
    if (value === undefined || !ELEMENTS.get(name.toLowerCase())?.includes(element)) return whole;
    const [quote = ''] = /^["']/.exec(value) ?? [];
    return name + equals + quote + rewrite(value.slice(quote.length, value.length - quote.length)) + quote;
  });
