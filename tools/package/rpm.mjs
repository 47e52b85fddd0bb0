import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { description, license, packageVersion, root, run, SUMMARY, version } from './common.mjs';
import { PATHS } from './tree.mjs';

const SCRIPTS = { pre: 'before-install', post: 'after-install', preun: 'before-remove', postun: 'after-remove' };

/**
 * Writes the RPM, and returns its name.
 * @param {string} prefix @param {{ scratch: string, output: string }} folders
 */
export async function writeRpm(prefix, { scratch, output }) {
  const name = `keelson-${version}.${process.arch === 'x64' ? 'x86_64' : 'aarch64'}.rpm`;
  const scripts = Object.entries(SCRIPTS).map(
    ([section, script]) => `%${section}\n${readFileSync(join(root, `packaging/scripts/${script}.sh`), 'utf8')}`,
  );
  const spec = `Name: keelson
Version: ${packageVersion.replaceAll('-', '~')}
Release: 1
Summary: ${SUMMARY}
License: ${license}
AutoReqProv: no
Requires: glibc >= 2.34, libstdc++ >= 11, libatomic
Requires(post): shadow-utils
%description
${description}
%install
mkdir -p '%{buildroot}'
cp -al '${prefix}' '%{buildroot}/usr'
${scripts.join('')}
%files
%defattr(-,root,root,-)
${PATHS.map((path) => `/usr/${path}\n`).join('')}`;
  writeFileSync(join(scratch, 'keelson.spec'), spec);
  const macros = {
    _topdir: join(scratch, 'rpm'),
    _dbpath: join(scratch, 'rpmdb'),
    _rpmdir: output,
    _rpmfilename: name,
    _binary_payload: 'w3.zstdio',
    // The files stay as they are in the other formats, and need no classification, which is slow.
    __spec_install_post: '%{nil}',
    _build_id_links: 'none',
    _use_internal_dependency_generator: '0',
    debug_package: '%{nil}',
  };
  const defines = Object.entries(macros).flatMap((macro) => ['--define', macro.join(' ')]);
  // rpmbuild still runs libmagic on each of thousands of scripts, so it gets a database with a single rule.
  const magic = join(scratch, 'magic');
  writeFileSync(magic, '0 string keelson keelson\n');
  await run('env', [`MAGIC=${magic}`, 'rpmbuild', '-bb', '--quiet', ...defines, join(scratch, 'keelson.spec')]);
  return name;
}
