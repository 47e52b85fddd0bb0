import { join } from 'node:path';
import { clientAt } from '../../kit/cluster.ts';
import { goProgram } from '../go/programs.ts';
import { configMapsIn, keysIn, widgetsIn } from './items.ts';
import type { Client } from './subject.ts';

const SCRIPTS = join(import.meta.dirname, '../../../../test/conformance/failover');

const go =
  (name: string): Client['command'] =>
  async () => [await goProgram(name)];
const python =
  (file: string): Client['command'] =>
  async () => [clientAt('pypi/bin/python'), '-B', join(SCRIPTS, file)];

export const CLIENTS: readonly Client[] = [
  { name: 'controller-runtime', command: go('operator'), itemsIn: configMapsIn },
  { name: 'clientv3', command: go('etcdlock'), itemsIn: keysIn },
  { name: 'python', command: python('python_client.py'), itemsIn: configMapsIn },
  { name: 'kopf', command: python('kopf_operator.py'), itemsIn: widgetsIn, mayOverlap: true, keepsUnlisted: true },
];
