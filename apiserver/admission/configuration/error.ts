/** Thrown for an unusable admission configuration. The message is one line and contains no secret. */
export class ConfigurationError extends Error {
  override readonly name = 'ConfigurationError';
}
