import { DEFAULT_RELEASE, RELEASES } from '../../apiserver/scheme/releases.ts';

/** The row of --emulated-version, in every command that has it. */
export const RELEASE_ROW = {
  type: 'text',
  value: 'RELEASE',
  help: `Kubernetes release whose API is served, from ${RELEASES[0]} to ${RELEASES.at(-1)}`,
  default: DEFAULT_RELEASE,
  choices: RELEASES,
  // kube-apiserver takes `kube=1.35`, and envtest's Makefiles name `1.35.2` or `1.35.x`.
  normalize: (text: string) => text.trim().replace(/^(?:kube\s*=\s*)?v?(\d+\.\d+)(?:\.(?:\d+|x))?$/, '$1'),
} as const;

const { default: _, ...withoutDefault } = RELEASE_ROW;

/** The row for a command that takes its default from the data that it reads. */
export const SOURCE_RELEASE_ROW = { ...withoutDefault, derived: "the source's" } as const;
