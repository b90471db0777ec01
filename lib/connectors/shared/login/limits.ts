/** The limits of `lib/connectors/shared/login/`. Each comment says what happens at the limit. */

/** Time for the endpoint of a role to answer. Then it counts as down. */
export const awsRequestMs = 5_000;
