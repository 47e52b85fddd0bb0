/** `npm run compare`: `access` runs the access matrix; all other arguments are those of `cases/compare.ts`. */
export {};

await (process.argv[2] === 'access' ? import('./access/compare.ts') : import('./cases/compare.ts'));
