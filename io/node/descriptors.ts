import { readFileSync } from 'node:fs';

/** For the log, the peers, the archive, listeners and Node itself. Source: etcd, reservedInternalFDNum. */
const RESERVED = 150;
/** Frozen views and an incoming snapshot are open beside the current database. */
const DATABASES = 3;
const MAX_DATABASE_FILES = 512;

/** The division of a process's file descriptors. */
export interface DescriptorPlan {
  /** The files that one database keeps open. */
  readonly databaseFiles: number;
  /** The connections of all clients together. */
  readonly connections: number;
}

/** Divides the limit of open files, so that clients cannot take those that the database needs. */
export function planDescriptors(limit = openFilesLimit()): DescriptorPlan {
  const databaseFiles = Math.min(MAX_DATABASE_FILES, Math.max(20, Math.floor(limit / 12)));
  return { databaseFiles, connections: Math.max(16, limit - RESERVED - DATABASES * databaseFiles) };
}

/** Node has raised the soft limit to the hard one. Only Linux reports it cheaply. */
function openFilesLimit(): number {
  try {
    return Number(/^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? Infinity);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
