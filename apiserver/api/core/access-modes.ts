import { type FieldError, fieldForbidden, fieldNotSupported } from '../../errors.ts';

const SHORT = { ReadWriteOnce: 'RWO', ReadOnlyMany: 'ROX', ReadWriteMany: 'RWX', ReadWriteOncePod: 'RWOP' };
const KNOWN = Object.keys(SHORT).sort();

/** Returns access modes such as `RWO,ROX`, without duplicates and in kubectl's order. */
export const accessModesText = (modes: readonly string[] = []): string =>
  Object.entries(SHORT)
    .flatMap(([mode, short]) => (modes.includes(mode) ? [short] : []))
    .join(',');

/** Validates the access modes of a volume or claim. Source: Kubernetes apis/core/validation. */
export function validateAccessModes(modes: readonly string[], field: string): readonly FieldError[] {
  const errors = modes.flatMap((mode) => (KNOWN.includes(mode) ? [] : [fieldNotSupported(field, mode, KNOWN)]));
  const isShared = modes.some((mode) => mode !== 'ReadWriteOncePod' && KNOWN.includes(mode));
  return modes.includes('ReadWriteOncePod') && isShared
    ? [...errors, fieldForbidden(field, 'may not use ReadWriteOncePod with other access modes')]
    : errors;
}
