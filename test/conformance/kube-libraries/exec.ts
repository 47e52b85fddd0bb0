// Usage: exec.js LIBRARY KUBECONFIG POD COMMAND...
// Runs a command with the official JavaScript client and this process's streams, and then prints its status.
export {};

const [library = '', kubeconfig, pod, ...command] = process.argv.slice(2);
const { Exec, KubeConfig } = await import(library);
const config = new KubeConfig();
config.loadFromFile(kubeconfig);
const { stdin, stdout, stderr } = process;
const onStatus = ({ status }: { readonly status: string }): void => void stdout.write(` ${status}`);
await new Exec(config).exec('default', pod, '', command, stdout, stderr, stdin, false, onStatus);
