/** A program of Kubernetes that can replace controllers of this server. Its lease in kube-system has the same name. */
export type Program = 'kube-controller-manager' | 'kube-scheduler';

/** Returns the program that replaces a controller, by the name in `--controllers`. */
export const programOf = (controller: string): Program =>
  controller === 'scheduler' ? 'kube-scheduler' : 'kube-controller-manager';
