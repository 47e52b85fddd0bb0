/** The entry of `StatusResponse.errors` of a member whose clock differs from those of a majority. */
export const WRONG_CLOCK = "keelson: this member's clock differs from the majority's";

/** The additional entry of a member whose date is so far off that its machine misjudges tokens and certificates. */
export const WRONG_DATE = "keelson: this member's date is more than a minute from the majority's";
