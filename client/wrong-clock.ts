/** The entry of `StatusResponse.errors` of a member whose clock differs from those of a majority. */
export const WRONG_CLOCK = "keelson: this member's clock differs from the majority's";
