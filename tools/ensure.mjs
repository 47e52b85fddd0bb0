// Makes a checkout runnable using only Node: installs the dependencies if the lock file changed, and compiles if a
// source changed. The other scripts (`npm start`, `npm run check`, …) call it first. It prints only the slow steps.
import './install.mjs';
import { buildBundles, buildModules } from './build.mjs';

await buildModules();
await buildBundles();
