import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { gzipSync } from 'node:zlib';
import { description, MAINTAINER, packageVersion, root, run, SUMMARY, version } from './common.mjs';

const SCRIPTS = {
  preinst: 'before-install',
  postinst: 'after-install',
  prerm: 'before-remove',
  postrm: 'after-remove',
};

const COPYRIGHT = `Copyright 2026 The Keelson authors

Keelson is licensed under the Apache License, Version 2.0: /usr/share/common-licenses/Apache-2.0.

/usr/lib/keelson/components.cdx.json lists the bundled components. Their licenses are beside them in that directory.
`;

/**
 * Writes the Debian package, and returns its name.
 * @param {string} prefix @param {{ scratch: string, output: string }} folders
 */
export async function writeDebianPackage(prefix, { scratch, output }) {
  const [tree, arch] = [join(scratch, 'deb'), process.arch.replace('x64', 'amd64')];
  mkdirSync(join(tree, 'DEBIAN'), { recursive: true });
  await run('cp', ['-al', prefix, join(tree, 'usr')]);
  const fields = {
    Package: 'keelson',
    Version: packageVersion,
    Architecture: arch,
    Maintainer: MAINTAINER,
    Section: 'admin',
    Priority: 'optional',
    'Installed-Size': Number.parseInt(await run('du', ['-sk', prefix]), 10),
    Depends: 'libc6 (>= 2.34), libstdc++6 (>= 11), libatomic1, passwd',
    Description: SUMMARY + description.replace(/(.{1,78})(?: |$)/g, '\n $1'),
  };
  const lines = Object.entries(fields).map(([name, value]) => `${name}: ${value}\n`);
  writeFileSync(join(tree, 'DEBIAN/control'), lines.join(''));
  for (const [name, script] of Object.entries(SCRIPTS))
    writeFileSync(join(tree, 'DEBIAN', name), readFileSync(join(root, `packaging/scripts/${script}.sh`)), {
      mode: 0o755,
    });
  cpSync(join(prefix, 'lib/keelson/packaging/lintian-overrides'), join(tree, 'usr/share/lintian/overrides/keelson'));
  writeFileSync(join(tree, 'usr/share/doc/keelson/copyright'), COPYRIGHT);
  const date = new Date().toUTCString().replace('GMT', '+0000');
  const changelog = `keelson (${packageVersion}) stable; urgency=medium\n\n  * See NEWS.gz.\n\n -- ${MAINTAINER}  ${date}\n`;
  for (const [name, text] of Object.entries({ changelog, NEWS: readFileSync(join(root, 'CHANGELOG.md')) }))
    writeFileSync(join(tree, `usr/share/doc/keelson/${name}.gz`), gzipSync(text, { level: 9 }));
  const name = `keelson_${version}_${arch}.deb`;
  await run('dpkg-deb', ['--root-owner-group', '-Zgzip', '-z3', '--build', tree, join(output, name)]);
  return name;
}
