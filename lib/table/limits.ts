/** The limits of types. */

/** Digits of an inferred decimal. More are refused, because DuckDB and Spark have no such type. */
export const inferredDigitsMax = 38;
/** Digits of a decimal column, as in Arrow. A given schema with more is refused. */
export const columnDigitsMax = 76;
/** Digits before and after the point of a decimal without a precision, as in PostgreSQL. A longer number is text. */
export const bigDigitsMax = 131_072;
export const bigScaleMax = 16_383;
/** Digits after the seconds. A time with more is text. */
export const timeDigitsMax = 9;
/** From this length on, Base64 does not look like hex text by chance. */
export const certainHexChars = 16;
/** Digits of a `numeric` with a precision in PostgreSQL. A decimal with more gets a column without one. */
export const numericPrecisionMax = 1_000;
