// `npm start`: makes the checkout runnable, then runs `keelson up` in this very process.
import process from 'node:process';
import '../bin/end-with-npm.mjs';
import './ensure.mjs';

/** @type {typeof import('../cli/launch.ts')} */
const { launch } = await import(new URL('../dist/cli/launch.js', import.meta.url).href);
process.exit(await launch(['up', ...process.argv.slice(2)]));
