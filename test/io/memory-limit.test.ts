import assert from 'node:assert/strict';
import { totalmem } from 'node:os';
import { test } from 'node:test';
import { memoryLimitBytes } from '../../io/node/memory.ts';

test("the memory limit is the lowest of a process's cgroup and its ancestors, and no soft limit", () => {
  const cases: readonly (readonly [groups: string, files: Record<string, string>, limit: number, reported?: number])[] =
    [
      ['0::/a/b\n', { '/a/b/memory.max': 'max\n', '/a/memory.max': '700\n' }, 700],
      ['0::/a/b\n', { '/a/b/memory.high': '500\n', '/a/memory.max': '700\n' }, 500],
      ['0::/\n', { '/memory.max': '900\n' }, 900],
      [
        '5:cpu:/x\n4:memory:/a\n0::/x\n',
        { '/memory/memory.limit_in_bytes': '800\n', '/memory/a/memory.soft_limit_in_bytes': '1\n' },
        800,
        1,
      ],
      ['', {}, totalmem()],
      ['', {}, 300, 300],
    ];
  for (const [groups, files, limit, reported = 0] of cases) {
    const read = (path: string): string =>
      path === '/proc/self/cgroup' ? groups : (files[path.replace('/sys/fs/cgroup', '').replace('//', '/')] ?? '');
    assert.equal(memoryLimitBytes(read, reported), limit);
  }
});
