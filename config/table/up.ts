import { MAX_NODES } from '../../workloads/nodes/limits.ts';
import { machine, PORT, settingsSection } from '../setting.ts';

/** The default port of the console. */
export const CONSOLE_PORT = '6480';

/** The settings that only `keelson up` has. */
export const UP_SETTINGS = settingsSection(
  { modes: ['up'], group: 'Local cluster' },
  {
    members: machine({
      type: 'integer',
      help: 'number of members in a new cluster, each with an API server',
      derived: '3',
      min: 1,
    }),
    'client-port': machine({
      ...PORT,
      help: 'client port of the first member; further members add 10, 20 ...; the peer port is the client port + 1, the TLS client port + 2',
      default: '2379',
      min: 1,
      max: 65_000,
    }),
    'api-port': machine({
      ...PORT,
      help: 'port of the first API server; further servers add 1, 2 ...',
      default: '6443',
      min: 1,
      max: 65_500,
    }),
    port: machine({
      type: 'text',
      value: '0',
      help: 'set to 0 to pick free ports for all servers',
      only: ['0'],
      why: 'use --client-port and --api-port to choose ports',
    }),
    nodes: machine({
      type: 'integer',
      help: 'number of simulated nodes; their Pods change status, but no containers run',
      default: '3',
      min: 0,
      max: MAX_NODES,
    }),
    detach: machine({
      type: 'switch',
      help: 'return when the cluster is ready, and leave it running until `keelson down`',
    }),
    host: machine({ type: 'text', value: 'ADDRESS', help: 'address to listen on', default: '127.0.0.1' }),
    console: machine({ type: 'switch', help: 'serve the console, a web page on 127.0.0.1', default: 'true' }),
    'console-port': machine({
      ...PORT,
      help: 'console port; 0 picks a free one, and keeps it at the next start',
      derived: `${CONSOLE_PORT}, a free one with --port 0`,
    }),
    'allow-faults': machine({
      type: 'switch',
      help: 'accept `keelson chaos inject` from the owner of the data directory; for tests only',
    }),
  },
);
