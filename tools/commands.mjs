// Users paste printed commands into a shell, often as root. This finds text in which a value follows the name of a
// program without passing through the tag `shell` of base/shell-word.ts. A command ends at punctuation or a word of prose.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync, Visitor } from 'oxc-parser';
import { sources } from './layers.mjs';

const NOT_PRODUCT = /^(?:test|chaos|bench|tools|examples)\//;

/** @type {Readonly<Record<string, string>>} */
const WITHOUT_USERS_TEXT = {
  'cli/commands/backup.ts': 'the examples of its help',
  'cli/completion/script.ts': 'the names of commands and flags',
  'fault-injection/catalogue.ts': 'the name of the fault "kill"',
  'member/start/metadata.ts': 'the content of the file FORMAT',
};

/** Mark an unquoted value, and quoted text that may begin a command. */
const VALUE = '\ue000';
const QUOTED = '\ue001';
const PROGRAMS = `keelson kubectl kubeadm etcdctl etcdutl helm systemctl journalctl crictl ctr apt-get dnf openssl curl sudo
  ssh scp rm mv cp mkdir chown chmod kill export npm npx ${QUOTED}`;
/** Advice that names only the flags to add. */
const FLAGS = '(?:[Aa]dd|[Pp]ass|[Uu]se|(?:again|it|start|repeat) with)(?= -)';
const PROSE = `a after again and are as at because before but by can cannot did does exited failed for from has have if in is
  must needs of on once or so take than that the then there to until was when where which while will with within without would`;
const anyOf = (/** @type {string} */ words) => `(?:${words.split(/\s+/).join('|')})`;
const WORD = `(?!${anyOf(PROSE)} )[^\\s<${VALUE}]*[^\\s<${VALUE}.,;:)"]`;
const UNQUOTED = new RegExp(`(?<![\\w/.-])(?:${anyOf(PROGRAMS)}|${FLAGS})(?: ${WORD})* [^\\s(<]*${VALUE}`);

/** @typedef {import('oxc-parser').Expression} Expression */

/**
 * Returns one line for each printed command that has an unquoted value, and for each stale exception.
 * @param {string} root
 */
export function checkCommands(root, exceptions = WITHOUT_USERS_TEXT) {
  const found = sources(root)
    .filter((path) => !NOT_PRODUCT.test(path))
    .flatMap((path) => unquotedIn(path, readFileSync(join(root, path), 'utf8')));
  return [
    ...found
      .filter(({ path }) => !(path in exceptions))
      .map(({ path, line, text }) => `${path}:${line}: build "${text}" with the tag shell of base/shell-word.ts`),
    ...Object.keys(exceptions)
      .filter((path) => !found.some((one) => one.path === path))
      .map((path) => `${path}: stale exception. Remove it from tools/commands.mjs`),
  ];
}

/** @param {string} path @param {string} source */
function unquotedIn(path, source) {
  /** @type {Expression[]} */
  const texts = [];
  /** The values of the file's constants, and the results of its one-line functions. @type {Map<string, Expression[]>} */
  const declared = new Map();
  /** @type {Set<Expression>} */
  const tagged = new Set();
  const collect = (/** @type {Expression} */ node) => void (tagged.has(node) || texts.push(node));
  new Visitor({
    TaggedTemplateExpression: ({ quasi }) => void tagged.add(quasi),
    TemplateLiteral: collect,
    BinaryExpression: collect,
    CallExpression: (node) => joinedBySpaces(node) && collect(node),
    VariableDeclaration({ kind, declarations: [declaration] }) {
      const { id, init } = kind === 'const' && declaration ? declaration : {};
      const value = init?.type === 'ArrowFunctionExpression' && init.body.type !== 'BlockStatement' ? init.body : init;
      if (id?.type === 'Identifier' && value) declared.set(id.name, [...(declared.get(id.name) ?? []), value]);
    },
  }).visit(parseSync(path, source).program);
  const found = texts.flatMap((node) => {
    const text = UNQUOTED.exec(textOf(node, declared))?.[0];
    if (text === undefined) return [];
    const line = source.slice(0, node.start).split('\n').length;
    return [{ path, line, text: text.replaceAll(QUOTED, '...').replaceAll(VALUE, 'VALUE') }];
  });
  return found.filter(({ text }, at) => found.findIndex((one) => one.text === text) === at);
}

/**
 * Returns an expression's text with marks for its values. Of several alternatives, it prefers one with a value.
 * @param {Expression} node @param {ReadonlyMap<string, Expression[]>} declared @returns {string}
 */
function textOf(node, declared, depth = 0) {
  const inner = (/** @type {Expression} */ part) => (depth > 8 ? VALUE : textOf(part, declared, depth + 1));
  const worst = (/** @type {string[]} */ all) => all.find((text) => text.includes(VALUE)) ?? all.at(-1) ?? VALUE;
  const named = (/** @type {string} */ name) => {
    if (/^(?:shell|programName)$|Command$/.test(name)) return QUOTED;
    return /^[A-Z][A-Z_]+$/.test(name) ? 'CONSTANT' : worst((declared.get(name) ?? []).map(inner));
  };
  switch (node.type) {
    case 'Literal':
      return String(node.value);
    case 'TemplateLiteral':
      return String.raw({ raw: node.quasis.map(({ value }) => value.cooked ?? '') }, ...node.expressions.map(inner));
    case 'TaggedTemplateExpression':
      return inner(node.tag);
    case 'BinaryExpression':
      return node.operator === '+' ? inner(node.left) + inner(node.right) : VALUE;
    case 'ConditionalExpression':
      return worst([node.consequent, node.alternate].map(inner).sort((a, b) => a.length - b.length));
    case 'CallExpression': {
      const words = joinedBySpaces(node)?.map((word) => (word && word.type !== 'SpreadElement' ? inner(word) : VALUE));
      return words?.join(' ') ?? inner(node.callee);
    }
    case 'Identifier':
      return named(node.name);
    default:
      return VALUE;
  }
}

/** Returns the items of `[...].join(' ')`, or undefined for another call. @param {import('oxc-parser').CallExpression} call */
function joinedBySpaces({ callee, arguments: [separator] }) {
  const isJoined = separator?.type === 'Literal' && separator.value === ' ' && callee.type === 'MemberExpression';
  return isJoined && callee.object.type === 'ArrayExpression' ? callee.object.elements : undefined;
}
