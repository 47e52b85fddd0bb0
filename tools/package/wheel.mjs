// Builds the wheel of the pytest plugin without Python. Source: the specifications "Binary distribution format" and
// "Core metadata" of the Python Packaging Authority.
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { zipSync } from 'fflate';
import { root } from './common.mjs';

const PROJECT = join(root, 'clients', 'python');
const PACKAGE = 'pytest_keelson';
/** A fixed local time, so that a build is reproducible. */
const MODIFIED = new Date(2000, 0, 1);

/** Writes the wheel into `output`, and returns its name. @param {string} output */
export function writeWheel(output) {
  const release = `${PACKAGE}-${setting('version')}`;
  const info = `${release}.dist-info`;
  const sources = readdirSync(join(PROJECT, PACKAGE)).filter((name) => /\.(?:py|typed)$/.test(name));
  const files = new Map(
    sources.sort().map((name) => [`${PACKAGE}/${name}`, readFileSync(join(PROJECT, PACKAGE, name))]),
  );
  files.set(`${info}/licenses/LICENSE`, readFileSync(join(root, 'LICENSE')));
  files.set(`${info}/METADATA`, metadata());
  files.set(
    `${info}/WHEEL`,
    lines(['Wheel-Version: 1.0', 'Generator: keelson', 'Root-Is-Purelib: true', 'Tag: py3-none-any']),
  );
  files.set(`${info}/entry_points.txt`, lines(['[pytest11]', `keelson = ${setting('keelson')}`]));
  const record = [...files].map(
    ([path, bytes]) => `${path},sha256=${hash('sha256', bytes, 'base64url')},${bytes.length}`,
  );
  files.set(`${info}/RECORD`, lines([...record, `${info}/RECORD,,`]));
  const name = `${release}-py3-none-any.whl`;
  writeFileSync(join(output, name), zipSync(Object.fromEntries(files), { mtime: MODIFIED }));
  return name;
}

/** The key in pyproject.toml of each field of the metadata. */
const FIELDS = {
  Name: 'name',
  Version: 'version',
  Summary: 'description',
  'License-Expression': 'license',
  'Requires-Python': 'requires-python',
  'Requires-Dist': 'dependencies',
  Classifier: 'classifiers',
};

function metadata() {
  const fields = Object.entries(FIELDS).flatMap(([field, key]) =>
    [setting(key)].flat().map((value) => `${field}: ${value}`),
  );
  return lines(['Metadata-Version: 2.4', ...fields, 'License-File: LICENSE']);
}

/** @param {string} key @returns {string | string[]} */
function setting(key) {
  const [, value] = new RegExp(`^${key} = (.*)`, 'm').exec(readFileSync(join(PROJECT, 'pyproject.toml'), 'utf8')) ?? [];
  if (value === undefined) throw new Error(`clients/python/pyproject.toml has no ${key}`);
  return JSON.parse(value);
}

/** @param {string[]} texts */
const lines = (texts) => Buffer.from(`${texts.join('\n')}\n`);
