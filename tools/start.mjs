// `npm start`: makes the checkout runnable, then runs `keelson up` in this very process.
import process from 'node:process';
import '../bin/end-with-npm.mjs';
import './ensure.mjs';

/** @type {typeof import('../cli/launch.ts')} */
const { launch } = await import(new URL('../dist/cli/launch.js', import.meta.url).href);
// With --detach, the command starts itself again with these arguments.
process.argv.splice(2, 0, 'up');
process.exit(await launch(process.argv.slice(2)));
