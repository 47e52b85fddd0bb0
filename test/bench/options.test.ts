import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageError } from '../../bench/flags.ts';
import { help, optionsOf } from '../../bench/options.ts';

const KNOWN = { loads: ['put', 'range'], growth: ['growth-reads', 'growth-puts'] };

test('without arguments everything is measured, and nothing is saved', () => {
  const options = optionsOf([], KNOWN);
  assert.deepEqual(options.names, ['put', 'range', 'growth-reads', 'growth-puts']);
  assert.deepEqual([options.rounds, options.against, options.saveFolder], [5, 'etcd', undefined]);
});

test('one load at one size', () => {
  const options = optionsOf(['put', '--clients', '1000', '--against', 'etcd'], KNOWN);
  assert.deepEqual([options.names, options.clients, options.connections], [['put'], 1000, undefined]);
});

test('growth is all its parts', () => {
  assert.deepEqual(optionsOf(['growth', 'range'], KNOWN).names, ['range', 'growth-reads', 'growth-puts']);
  assert.deepEqual(optionsOf(['growth-puts'], KNOWN).names, ['growth-puts']);
});

test('a group is all names that begin with it, and no group is one that has none', () => {
  const known = { loads: ['put', 'fresh-put', 'tool-put', 'fresh-tool-put'], growth: [] };
  assert.deepEqual(optionsOf(['fresh'], known).names, ['fresh-put', 'fresh-tool-put']);
  assert.deepEqual(optionsOf(['tool', 'put'], known).names, ['put', 'tool-put']);
  assert.throws(() => optionsOf(['growth'], known), /unknown load "growth" \(available: .*, fresh, tool\)/);
});

test('a result without a counterpart is not saved', () => {
  assert.equal(optionsOf(['--against', 'none', '--save', 'there'], KNOWN).saveFolder, undefined);
  assert.equal(optionsOf(['--save', 'none'], KNOWN).saveFolder, undefined);
  assert.equal(optionsOf(['--save', 'there'], KNOWN).saveFolder, 'there');
});

for (const [args, message] of [
  [['delete'], /unknown load "delete" \(available: put, range, growth-reads, growth-puts, growth\)/],
  [['--clients', 'many'], /--clients must be a number above 0, not "many"/],
  [['--rounds', '0'], /--rounds must be a number above 0/],
  [['--warm-up=-1'], /--warm-up must be a number of at least 0/],
  [['--against', 'zookeeper'], /--against must be etcd or none/],
  [['--quick'], /--quick/],
] as const)
  test(`${args.join(' ')} is rejected`, () => {
    assert.throws(
      () => optionsOf([...args], KNOWN),
      (error) => error instanceof UsageError && message.test(error.message),
    );
  });

test('help lists the loads', () => {
  assert.match(help(KNOWN), /Loads: put, range\nParts of growth: growth-reads, growth-puts\n$/);
});
