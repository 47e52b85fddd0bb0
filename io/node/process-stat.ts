/**
 * Returns the path of a process's status line (proc(5)). It is that of the main thread, because qemu-user, with which
 * containers of another architecture run, invents the content of a process's own `/proc/PID/stat`.
 */
export const statPathOf = (pid: number): string => `/proc/${pid}/task/${pid}/stat`;
