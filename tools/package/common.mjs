import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import process from 'node:process';
import { promisify } from 'node:util';

export const root = join(import.meta.dirname, '..', '..');
export const { version, description, license } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
/** A build with a newer Node is an upgrade. */
export const packageVersion = `${version}+node${process.versions.node}`;
export const SUMMARY = 'highly available Kubernetes control plane';
/** Debian requires an address, and the project has none. */
export const MAINTAINER = 'The Keelson authors <keelson@example.org>';

/** Runs a program in the checkout, and returns its output. @param {string} command @param {string[]} args */
export const run = async (command, args) => (await promisify(execFile)(command, args, { cwd: root })).stdout;
