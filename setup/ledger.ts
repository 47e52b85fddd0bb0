import { lstatSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import { assert } from '../base/assert.ts';
import { createFailure, UsageError } from '../config/usage-error.ts';
import { nodeHost } from '../server/host/node.ts';
import { pick } from '../server/master/state/settings/values.ts';
import { parseJson } from '../server/master/state/store.ts';
import type { Edit, FileSpec, Part, Setup, SetupRecord, Texts } from './model.ts';
import { execute } from './program.ts';
import { hashOf, isWritable } from './steps.ts';

/** Writes and removes files, and keeps the record of them. It changes no file that the record does not vouch for. */
export class Ledger {
  readonly #path: string;
  #record: SetupRecord;

  /** Reads the record at `path`, if there is one. Errors: UsageError. */
  constructor(path: string) {
    this.#path = path;
    const stored = nodeHost.files.exists(path)
      ? parseJson(readFileSync(path, 'utf8'))
      : { formatVersion: 1, files: {} };
    const record = stored as SetupRecord | undefined;
    if (record?.formatVersion !== 1 || typeof record.files !== 'object')
      throw new UsageError(`${path} is damaged or from a later version, so setup cannot recognize its own files`);
    this.#record = record;
  }

  get record(): SetupRecord {
    return this.#record;
  }

  /**
   * Writes a file, and records it as setup's own. The record has both the old and the new hash meanwhile, so that an
   * interruption never makes the file look foreign.
   */
  async write(file: FileSpec): Promise<void> {
    const before = this.#requireOwn(file.path);
    const after = hashOf(file.text);
    await this.#save({ ...this.#record, files: { ...this.#record.files, [file.path]: [...before, after] } });
    await writeAtomically(file);
    await this.#save({ ...this.#record, files: { ...this.#record.files, [file.path]: [after] } });
  }

  async remove(path: string): Promise<void> {
    this.#requireOwn(path);
    await rm(path, { force: true });
    await this.#save({ ...this.#record, files: pick(this.#record.files, (each) => each !== path) });
  }

  /** Records how the machine is set up, or that it no longer is. */
  async note(setup: SetupRecord['setup']): Promise<void> {
    const { formatVersion, files, restoring } = this.#record;
    const isRestoring = restoring !== undefined && setup?.isComplete === false;
    await this.#save({ formatVersion, files, ...(isRestoring && { restoring }), ...(setup && { setup }) });
    if (setup === undefined && Object.keys(files).length === 0) await rm(this.#path);
  }

  /** Changes the record of a finished setup. */
  amend(changes: Partial<Setup>): Promise<void> {
    const { setup } = this.#record;
    assert(setup !== undefined, 'only a machine that is set up is updated');
    return this.note({ ...setup, ...changes });
  }

  /** Records that a part of an update begins or ends. */
  mark(part: Part, event: 'begin' | 'end'): Promise<void> {
    const others = (this.#record.setup?.unfinished ?? []).filter((each) => each !== part);
    const unfinished = event === 'begin' ? [...others, part] : others;
    return this.amend({ unfinished: unfinished.length === 0 ? undefined : unfinished });
  }

  /** Treats an edited file as setup's own if it has one of these contents. It writes nothing. */
  recognize(known: readonly FileSpec[]): void {
    for (const { path, text } of known)
      if (path in this.#record.files && hashFiles([path])[path] === hashOf(text))
        this.#record = { ...this.#record, files: { ...this.#record.files, [path]: [hashOf(text)] } };
  }

  /** Records the restore that is about to fill the data directory. */
  noteRestore(restoring: string): Promise<void> {
    return this.#save({ ...this.#record, restoring });
  }

  /** Returns the file's hash, if it exists. Errors: ExitError. */
  #requireOwn(path: string): readonly string[] {
    const hashes = hashFiles([path]);
    if (isWritable({ hashes, record: this.#record }, path)) return Object.values(hashes);
    throw createFailure(`another program has written ${path} meanwhile`);
  }

  async #save(record: SetupRecord): Promise<void> {
    await writeAtomically({ path: this.#path, text: `${JSON.stringify(record, null, 2)}\n`, mode: 0o600 });
    this.#record = record;
  }
}

/** Returns the hashes of the paths that exist. A link or a directory matches no contents. */
export function hashFiles(paths: readonly string[]): Texts {
  return Object.fromEntries(
    paths.flatMap((path) => {
      const found = lstatSync(path, { throwIfNoEntry: false });
      return found === undefined ? [] : [[path, found.isFile() ? hashOf(readFileSync(path)) : 'not a file']];
    }),
  );
}

/** Replaces the first match in a file, which keeps its mode and owner. Errors: ExitError if there is nothing to set. */
export async function editFile({ path, pattern, text }: Edit): Promise<void> {
  const before = readFileSync(path, 'utf8');
  if (text !== '' && !pattern.test(before)) throw createFailure(`${path} lacks a setting like ${text.slice(0, 80)}`);
  const after = before.replace(pattern, () => text);
  const { mode, uid, gid } = statSync(path);
  if (after !== before) await writeAtomically({ path: realpathSync(path), text: after, mode, owner: `${uid}:${gid}` });
}

/** Writes a file durably, and does not record it. */
export async function writeAtomically({
  path,
  text,
  mode,
  owner,
}: Omit<FileSpec, 'mode'> & { mode: number }): Promise<void> {
  const created = await mkdir(dirname(path), { recursive: true });
  const scratch = `${path}.keelson~`;
  await rm(scratch, { force: true });
  const file = await open(scratch, 'wx', mode);
  try {
    await file.writeFile(text);
    if (owner !== undefined) await execute(['chown', '-h', owner, scratch, ...(created ? [dirname(path)] : [])]);
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(scratch, path);
  await nodeHost.disk.syncDirectory(dirname(path));
}
