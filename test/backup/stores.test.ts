import { join } from 'node:path';
import { after, test } from 'node:test';
import { FileStore } from '../../backup/stores/file-store.ts';
import { MemoryStore } from '../../backup/stores/memory-store.ts';
import { temporaryFolder } from '../kit/cluster.ts';
import { checkStore } from './store-suite.ts';

const folder = await temporaryFolder();
after(() => folder.remove());

test('the memory store keeps the contract', () => checkStore(new MemoryStore()));
test('the file store keeps the contract', () => checkStore(new FileStore(join(folder.path, 'new', 'archive'))));
