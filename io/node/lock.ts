import { lockByFile } from './lock-file.ts';
import { lockBySocket } from './lock-socket.ts';

/**
 * Locks `directory` until it is released or the process exits for any reason. It takes two locks in turn. The socket
 * works across containers and PID namespaces. The file is for file systems without sockets.
 * Errors: DiskError LOCKED, which names the directory and its holder.
 */
export async function lockDirectory(directory: string): Promise<{ release(): Promise<void> }> {
  const socket = await lockBySocket(directory);
  try {
    const file = await lockByFile(directory, { hasSocket: socket !== undefined });
    return {
      release: async () => {
        await file.release();
        await socket?.release();
      },
    };
  } catch (error) {
    await socket?.release();
    throw error;
  }
}
