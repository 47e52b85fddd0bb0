import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';

const tool = new URL('../../../tools/bundle-constants.mjs', import.meta.url);
const { withConstants, withStaticImports } = (await import(tool.href)) as Record<
  'withConstants' | 'withStaticImports',
  (code: string) => string
>;

/** Code, and the variables that become constants. */
const CASES: readonly (readonly [string, readonly string[]])[] = [
  ['var a=1,b=a+1;b', ['a', 'b']],
  ['var a=(1,2),b;a', ['a']],
  ['var a=1,b=2;(()=>{a=3})();a+b', ['b']],
  ['var a=1,b=0;a++;b||=4;a+b', []],
  ['var a=1,b=2,c=3;[a,{x:b=5}]=[c,{}];a+b', ['c']],
  ['var a=1,b=2;for(a of[7]);for(b in{x:1});a+b', []],
  ['var a=1;var a=2;a', []],
  ['var a={b:1},b=2;a.b=5;a.b+b', ['a', 'b']],
];

test('variables that are never assigned again become constants, and the code gives the same result', () => {
  for (const [code, constants] of CASES) {
    const rewritten = withConstants(code);
    assert.deepEqual(rewritten.match(/(?<=const )\w+/g) ?? [], constants, code);
    assert.equal(runInNewContext(rewritten), runInNewContext(code), code);
  }
});

test('files of ours are loaded at once, packages on demand', () => {
  assert.equal(
    withStaticImports('f(import("./a.js"),import("b"));'),
    'f(Promise.resolve($module0),import("b"));\nimport * as $module0 from "./a.js";',
  );
});

test("the tables and classes in a member's bundle are constants", () => {
  const bundle = readFileSync(new URL('../../bundle/member-program.cjs', import.meta.url), 'latin1');
  for (const name of ['MEMBER_LIMITS', 'Driver', 'Session']) assert.ok(bundle.includes(`const ${name}=`), name);
});

test("so are those in an API server's bundle", () => {
  const bundle = readFileSync(new URL('../../bundle/apiserver-program.cjs', import.meta.url), 'latin1');
  for (const name of ['HANDLER_LIMITS', 'Catalog', 'Session']) assert.ok(bundle.includes(`const ${name}=`), name);
});
