/**
 * `npm run downloads` fetches every component from its real site, and prints the checksums for the table. It needs the
 * internet and Docker's client, so no test runs it.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { RELEASES } from '../../apiserver/scheme/releases.ts';
import { messageOf } from '../../base/error-message.ts';
import { checksumIn } from '../../setup/checksum.ts';
import { readKey } from '../../setup/openpgp.ts';
import {
  COMPONENTS,
  downloadsOf,
  type ImageName,
  imageOf,
  type Program,
  type ProgramName,
  packagesOf,
} from '../../workloads/components.ts';

const ARCHITECTURES = ['amd64', 'arm64'];
const TIMEOUT_MS = 300_000;

for (const name of Object.keys(COMPONENTS.programs) as ProgramName[])
  for (const architecture of ARCHITECTURES)
    await report(`${name} ${architecture}`, () => tryProgram(name, architecture));
for (const release of RELEASES) await report(`Kubernetes ${release}`, () => tryPackages(packagesOf(release)));
const names = Object.keys(COMPONENTS.images) as ImageName[];
for (const image of new Set(names.flatMap((name) => RELEASES.map((release) => imageOf(name, release)))))
  await report(image, () => tryImage(image));

async function tryProgram(name: ProgramName, architecture: string): Promise<string> {
  const { version, sha256, filesOf }: Program = COMPONENTS.programs[name];
  const { file, checksums } = filesOf(version, architecture);
  const found = hash('sha256', await download(`${downloadsOf(name, version)}/${file}`));
  assert.equal(found, checksumIn(String(await download(`${downloadsOf(name, version)}/${checksums}`)), file));
  assert.equal(found, sha256[architecture] ?? found);
  return `${version}@sha256:${found}`;
}

async function tryPackages(place: string): Promise<string> {
  for (const key of ['deb/Release.key', 'rpm/repodata/repomd.xml.key'])
    assert.ok((readKey(String(await download(`${place}/${key}`)))?.expiresMs ?? 0) > Date.now(), `${key} has expired`);
  const packages = String(await download(`${place}/deb/Packages`));
  for (const name of ['kubelet', 'kubeadm', 'kubectl', 'kubernetes-cni'])
    assert.ok(packages.includes(`Package: ${name}\n`), name);
  return 'keys and packages';
}

async function tryImage(image: string): Promise<string> {
  const index = execFileSync('docker', ['manifest', 'inspect', image], { encoding: 'utf8', timeout: TIMEOUT_MS });
  for (const architecture of ARCHITECTURES) assert.ok(index.includes(`"${architecture}"`), architecture);
  return ARCHITECTURES.join(', ');
}

async function download(place: string): Promise<Buffer> {
  const response = await fetch(`https://${place}`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  assert.ok(response.ok, `${place}: status ${response.status}`);
  return Buffer.from(await response.arrayBuffer());
}

async function report(subject: string, attempt: () => Promise<string>): Promise<void> {
  try {
    process.stdout.write(`ok   ${subject}: ${await attempt()}\n`);
  } catch (error) {
    process.stdout.write(`FAIL ${subject}: ${messageOf(error)}\n`);
    process.exitCode = 1;
  }
}
