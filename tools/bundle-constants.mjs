// esbuild declares the constants and classes of all modules with `var`, and those of modules that are loaded on demand
// get their values later. V8 builds a `const` into compiled code, but reads and checks a `var` at every use.
import { parse } from 'acorn';

/** Makes a module load at once the files of ours that it would load on demand. Packages are still loaded on demand. */
export function withStaticImports(code) {
  if (!code.includes('import(')) return code;
  const calls = nodesOf(treeOf(code)).filter(
    ({ type, source }) => type === 'ImportExpression' && source.value?.startsWith('.'),
  );
  const edits = calls.map(({ start, end }, i) => ({ start, end, text: `Promise.resolve($module${i})` }));
  const imports = calls.map(({ source }, i) => `import * as $module${i} from ${source.raw};`);
  return [edited(code, edits), ...imports].join('\n');
}

/**
 * Turns each `var` at the top of a bundle into a `const` if it is declared once, with a value, and no variable of its
 * name is assigned anywhere. No code may read such a variable before its declaration, as in the modules that it is from.
 */
export function withConstants(code) {
  const tree = treeOf(code, 'script');
  const statements = tree.body.filter(({ kind }) => kind === 'var');
  const assigned = new Set(nodesOf(tree).flatMap((node) => targetsOf(node).map(({ name }) => name)));
  const declared = new Set();
  for (const { id } of statements.flatMap(({ declarations }) => declarations))
    (declared.has(id.name) ? assigned : declared).add(id.name);
  const declare = ({ id, init, start, end }) => {
    const isConstant = init !== null && id.type === 'Identifier' && !assigned.has(id.name);
    return `${isConstant ? 'const' : 'var'} ${code.slice(start, end)};`;
  };
  return edited(
    code,
    statements.map(({ start, end, declarations }) => ({ start, end, text: declarations.map(declare).join('') })),
  );
}

/** The syntax tree (ESTree) of a module or, with `sourceType` 'script', of a bundle. */
function treeOf(code, sourceType = 'module') {
  return parse(code, { ecmaVersion: 'latest', sourceType });
}

/** A node and all nodes below it. */
function nodesOf(root) {
  const nodes = [root];
  for (const node of nodes) {
    for (const value of Object.values(node)) {
      if (Array.isArray(value)) nodes.push(...value.filter(isNode));
      else if (isNode(value)) nodes.push(value);
    }
  }
  return nodes;
}

const isNode = (value) => typeof value?.type === 'string';

/** The variables and properties that a node assigns to. Of a destructuring pattern every part counts. */
function targetsOf(node) {
  if (node.type === 'UpdateExpression') return [node.argument];
  if (!ASSIGNING.has(node.type)) return [];
  return node.left.type === 'MemberExpression' ? [node.left] : nodesOf(node.left);
}

const ASSIGNING = new Set(['AssignmentExpression', 'ForInStatement', 'ForOfStatement']);

/** The code with each range [start, end) replaced by its text. */
function edited(code, edits) {
  let result = '';
  let at = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(at, start) + text;
    at = end;
  }
  return result + code.slice(at);
}
