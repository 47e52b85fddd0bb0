/** Reports whether a text is a revision: a positive safe integer in decimal. */
export const isRevisionText = (text: string): boolean => /^[1-9]\d*$/.test(text) && Number.isSafeInteger(Number(text));
