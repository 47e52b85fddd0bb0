// Collects the license notices that must accompany the third-party code in the bundles.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const PACKAGE_FOLDER = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;
const NOTICE_FILE = /^(?:licen[cs]e|copying|notice)/i;
const RULE = '='.repeat(100);

/**
 * Returns the notices of the packages that contain these files. Throws when a package has no license text.
 * @param {string[]} files
 */
export function licenseNotices(files) {
  const folders = new Set(files.flatMap((file) => PACKAGE_FOLDER.exec(file)?.[0] ?? []));
  const notices = new Set([...folders].map(noticeOf).sort());
  return ['The bundles in this folder contain code of the following packages.\n', ...notices].join('\n');
}

/** @param {string} folder */
function noticeOf(folder) {
  /** @param {string} name */
  const read = (name) => readFileSync(join(folder, name), 'utf8');
  const { name, version, license } = JSON.parse(read('package.json'));
  const files = readdirSync(folder).filter((file) => NOTICE_FILE.test(file));
  if (files.length === 0) throw new Error(`${name} is bundled, but has no license file`);
  const title = `${name} ${version}${typeof license === 'string' ? ` (${license})` : ''}`;
  return [`${RULE}\n${title}\n${RULE}`, ...files.sort().map((file) => `${read(file).trim()}\n`)].join('\n\n');
}
