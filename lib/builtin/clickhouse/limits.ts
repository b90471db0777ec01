/** The limits of the connector `clickhouse`. Each comment says what happens at the limit. */

/** Age of the column types that a `clickhouse` sink uses. Then the next write asks for them again. */
export const clickHouseTableAgeMs = 10_000;
