import assert from 'node:assert/strict';
import { after, describe, it } from 'node:test';
import { startWholeServer, type WholeServer } from '../kit/server.ts';
import type { CaseTable } from './case.ts';
import { unexpectedOutcomes } from './expectations.ts';
import type { RecordedRelease } from './recorded.ts';
import { runCases } from './run.ts';
import { serverKey, settingsFor } from './servers.ts';
import { tablesOf } from './tables.ts';

/** The cases of these groups ask for most of the time, so they have a file of their own. */
export const EXTENSION_GROUPS: readonly string[] = ['apiextensions.k8s.io', 'apply', 'cel', 'policies'];

/** Registers a test for each table that is wanted: its cases have the outcome that a real kube-apiserver gave them. */
export const judgeTables = (
  title: string,
  release: RecordedRelease,
  isWanted: (table: CaseTable, name: string) => boolean,
): unknown =>
  describe(title, () => {
    /** One for each kind of server that tables want. */
    const servers = new Map<string, WholeServer>();
    const serverFor = async (table: CaseTable): Promise<WholeServer> => {
      const key = serverKey(table);
      const server = servers.get(key) ?? (await startWholeServer(settingsFor(table, release)));
      servers.set(key, server);
      return server;
    };
    after(() => Promise.all([...servers.values()].map((server) => server.close())));

    for (const [name, table] of tablesOf(release)) {
      if (!isWanted(table, name)) continue;
      it(name, async () => {
        const found = await runCases(table, (await serverFor(table)).send);
        assert.deepEqual(unexpectedOutcomes(name, release, found), []);
      });
    }
  });
