import type { StatusResponse } from '../proto/gen/etcd.ts';

const PREFIX = 'NOSPACE: this member is running out of ';

/** Returns the entry in the `errors` of a Status response with which a member reports its own shortage. */
export const formatShortage = (resource: string): string => `${PREFIX}${resource}`;

/** Returns that entry, if the response has one. */
export const findShortage = ({ errors }: StatusResponse): string | undefined =>
  errors.find((text) => text.startsWith(PREFIX));
