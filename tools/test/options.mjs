// Reads the runner's command line.
import process from 'node:process';
import { parseArgs } from 'node:util';
import { affectedBy, changedSince, listTests } from './dependencies.mjs';
import { filesNamed, isAcceptance, isConformance, NODE_SPECIFIC } from './plan.mjs';

const MAX_REPEATS = 1000;
const FLAG = /** @type {const} */ ({ type: 'boolean', default: false });
const OPTIONS = /** @type {const} */ ({
  acceptance: FLAG,
  changed: FLAG,
  isolate: FLAG,
  list: FLAG,
  name: { type: 'string' },
  'no-skips': FLAG,
  'node-specific': FLAG,
  record: FLAG,
  release: FLAG,
  repeat: { type: 'string' },
  since: { type: 'string' },
  watch: FLAG,
});

/** @typedef {ReturnType<typeof parseOptions>} Options */

/** Returns the options, or exits. @param {string[]} args */
export function parseOptions(args) {
  // npm turns the options before `--` into variables.
  for (const name of [
    'changed',
    'isolate',
    'list',
    'name',
    'node-specific',
    'record',
    'release',
    'repeat',
    'since',
    'watch',
  ])
    if (`npm_config_${name.replace('-', '_')}` in process.env)
      reject(`npm has taken --${name}; put -- before it: npm test -- --${name}`);
  if (!/^\d+(?:,\d+)*$/.test(process.env['KEELSON_SEED'] ?? '1')) reject('KEELSON_SEED must be a whole number');
  try {
    const { values, positionals } = parseArgs({
      args,
      allowPositionals: true,
      options: OPTIONS,
    });
    if (values.name !== undefined) RegExp(values.name);
    const repeat = values.repeat === undefined ? undefined : Number(values.repeat);
    if (repeat !== undefined && !(Number.isInteger(repeat) && repeat >= 1 && repeat <= MAX_REPEATS))
      reject(`--repeat must be a whole number from 1 to ${MAX_REPEATS}`);
    const isAsInCi = !values.release && values.name === undefined && repeat === undefined;
    if (values.record && !isAsInCi)
      reject('--record measures whole files as CI runs them; omit --name, --release and --repeat');
    return {
      ...values,
      repeat,
      isAsInCi,
      prefixes: [...positionals, ...(values['node-specific'] ? NODE_SPECIFIC.map((file) => `${file}.test.ts`) : [])],
    };
  } catch (error) {
    return reject(`${/** @type {Error} */ (error).message.split('. ')[0]}; test/README.md lists the options`);
  }
}

/** Returns the test files that the options select, or exits. @param {Options} options */
export function selectFiles({ acceptance, changed, prefixes, since }) {
  const all = listTests();
  const isByChange = changed || since !== undefined;
  if (prefixes.length === 0 && !isByChange) return all.filter((file) => isAcceptance(file) === acceptance);
  const canRun = (/** @type {string} */ file) => acceptance || !isConformance(file);
  const named = prefixes.flatMap((prefix) => {
    const files = filesNamed(all, prefix);
    if (files.length === 0)
      reject(`no test file matches ${prefix}; give the beginning of a path below test/, or --changed`);
    if (!files.some(canRun)) reject(`${prefix} needs real programs: npm run acceptance -- ${prefix}`);
    return files;
  });
  const candidates = prefixes.length === 0 ? all : all.filter((file) => named.includes(file));
  if (!isByChange) return candidates.filter(canRun);
  const paths = changedSince(since ?? 'HEAD') ?? reject(`git knows no commit ${since ?? 'HEAD'}`);
  const affected = affectedBy(paths).filter((file) => candidates.includes(file));
  const files = affected.filter(canRun);
  process.stderr.write(`keelson: changed files: ${paths.length}; affected test files: ${affected.length}\n`);
  if (files.length < affected.length)
    process.stderr.write(
      `keelson: only npm run acceptance runs the ${affected.length - files.length} in conformance/\n`,
    );
  return files;
}

/** @param {string} line @returns {never} */
function reject(line) {
  process.stderr.write(`keelson: ${line}\n`);
  process.exit(2);
}
