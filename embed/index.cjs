// The entry point of `require('keelson')`. Jest runs this file in a sandbox whose `require` cannot load ES modules and
// whose globals are not Node's, so the package is loaded by Node's own loader, outside the sandbox.
const { runInThisContext } = require('node:vm');

const { createRequire } = runInThisContext('process').getBuiltinModule('node:module');

module.exports = { ...createRequire(__filename)('../dist/embed/index.js') };
