import { type ColumnOf, column } from '../../columns.ts';
import type { PodSpec } from './pod-spec.ts';

/** Returns the columns that show the containers of a workload's template, only with `-o wide`. */
export const containerColumns = <T>(specOf: (object: T) => PodSpec): readonly ColumnOf<T>[] => [
  column('Containers', 'Names of the containers in the Pod template.', (object) => namesOf(specOf(object), 'name'), {
    priority: 1,
  }),
  column('Images', 'Images of the containers in the Pod template.', (object) => namesOf(specOf(object), 'image'), {
    priority: 1,
  }),
];

const namesOf = ({ containers }: PodSpec, field: 'name' | 'image'): string =>
  (containers ?? []).map((container) => container[field] ?? '').join(',');
