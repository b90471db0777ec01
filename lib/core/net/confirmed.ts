/** The header by which an operator confirms that an edit may delete the records that a buffer keeps. */
export const confirmedKey = "conveyor-confirmed";
