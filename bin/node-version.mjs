// An older Node ends somewhere in the program with an error that does not name the cause, and npm only warns of it when it
// installs the package.
import process from 'node:process';

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major < 20 || (major === 20 && minor < 19)) {
  process.stderr.write(
    `keelson: Node 20.19 or newer is needed, this is ${process.versions.node} (${process.execPath})\n`,
  );
  process.exit(2);
}
