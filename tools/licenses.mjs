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
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  // Some packages of AWS's SDK omit the license file of their common repository.
  const isOmitted = name.startsWith('@aws-sdk/') && license === 'Apache-2.0' && noticesIn(folder).length === 0;
  const files = noticesIn(isOmitted ? join(folder, '..', 'core') : folder);
  if (files.length === 0) throw new Error(`${name} is bundled, but has no license file`);
  const title = `${name} ${version}${typeof license === 'string' ? ` (${license})` : ''}`;
  return [`${RULE}\n${title}\n${RULE}`, ...files.sort().map((file) => `${readFileSync(file, 'utf8').trim()}\n`)].join(
    '\n\n',
  );
}

/** @param {string} folder */
const noticesIn = (folder) =>
  readdirSync(folder)
    .filter((file) => NOTICE_FILE.test(file))
    .map((file) => join(folder, file));
