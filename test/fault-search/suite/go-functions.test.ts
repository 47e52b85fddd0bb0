import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import fc from 'fast-check';
import { functionsOf } from '../../../fault-search/suite/go-functions.ts';

/** Declarations, and the name of each that is a function. */
const DECLARATIONS: readonly [string, string?][] = [
  ['func plain() {}', 'plain'],
  ['func (r *Reconciler) größe(a struct{ b int }) (func(), error) {\n\treturn nil, nil\n}', 'Reconciler.größe'],
  ['func (Set[K, V]) Has() bool { return true }', 'Set.Has'],
  ['func Map[T any](\n\tall []T,\n) {\nvar inner = func() {}\n}', 'Map'],
  ['func quoted() {\n\tprintln("}\\"", \'}\', \'\\\'\', "//", `\n}\nfunc no() {`)\n}', 'quoted'],
  ['func commented() { // }\n\t/* }\nfunc no() { */\n}', 'commented'],
  ['var handler =\n\tfunc() {\n}', 'handler'],
  ['var (\n\tfirst = 1\n\tsecond = func() {}\n)', 'first'],
  ['type Handler func()'],
  ['const text = `\nfunc no() {}\n`'],
  ["// It's a comment.\n/* func no() {\n*/"],
];

describe('the functions of a Go file', () => {
  const files = fc.record({ parts: fc.array(fc.constantFrom(...DECLARATIONS)), end: fc.constantFrom('\n', '\r\n') });

  it('have their names and lines, among any other declarations and with either line end', () => {
    fc.assert(
      fc.property(files, ({ parts, end }) => {
        let source = '\uFEFFpackage a\n';
        const expected = parts.flatMap(([text, name]) => {
          const firstLine = source.split('\n').length;
          source += `${text}\n`;
          return name === undefined ? [] : [{ name, firstLine, lastLine: source.split('\n').length - 1 }];
        });
        const found = functionsOf(source.replaceAll('\n', end));
        assert.deepEqual(
          found.map(({ code: _, ...rest }) => rest),
          expected,
        );
        assert.deepEqual(found, functionsOf(source));
      }),
    );
  });

  it('have the same code unless a token changes', () => {
    const codeOf = (source: string): string | undefined => functionsOf(source)[0]?.code;
    const code = codeOf('func f() error { return g("a b") }');
    assert.equal(codeOf('// Doc.\nfunc f() error {\n\treturn g("a b") // Why.\n}\n// Next.'), code);
    assert.notEqual(codeOf('func f() error { return g("a  b") }'), code);
    assert.notEqual(codeOf('func f() error { g("a b"); return nil }'), code);
  });
});
