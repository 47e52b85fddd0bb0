#!/usr/bin/env node
// The `keelson` command. A package is prebuilt; a checkout is built first if its sources have changed.
import { existsSync } from 'node:fs';
import './node-version.mjs';
import './end-with-npm.mjs';

const ensure = new URL('../tools/ensure.mjs', import.meta.url);
if (existsSync(ensure)) await import(ensure.href);
await import(new URL('../dist/cli/main.js', import.meta.url).href);
