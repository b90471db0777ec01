/** The limits of types. */

/** Digits of an inferred decimal. More are refused, because DuckDB and Spark have no such type. */
export const inferredDigitsMax = 38;
/** Digits of a decimal column, as in Arrow. A given schema with more is refused. */
export const columnDigitsMax = 76;
/** Digits after the seconds. A time with more is text. */
export const timeDigitsMax = 9;
/** From this length on, Base64 does not look like hex text by chance. */
export const certainHexChars = 16;
