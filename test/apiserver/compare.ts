/** `npm run compare`: `access` runs the access matrix, `generated` generated cases, and anything else the recorded ones. */
export {};

if (process.argv[2] === 'access') await import('./access/compare.ts');
else if (process.argv[2] === 'generated') await import('./generated/compare.ts');
else await import('./cases/compare.ts');
