/** The variable with the file to which the servers of `keelson chaos test` append the errors that end them. */
export const SUITE_ERRORS = 'KEELSON_SUITE_ERRORS';
