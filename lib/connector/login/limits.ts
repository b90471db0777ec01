/** The limits of `lib/connector/login/`. Each comment says what happens at the limit. */

/** Time and bytes of the answer to a request for an OAuth token. Then the request fails. */
export const tokenRequestMs = 10_000;
export const tokenAnswerBytesMax = 256 * 1024;
/** Time that a caller waits for a renewal while the previous token is valid. Then it uses that token. */
export const tokenRenewalWaitMs = 1_000;
/** Time between two renewals of a token that has not expired, after a failure or a refusal. */
export const tokenRetryMs = 10_000;
/** Time after which a token without `expires_in` is renewed. */
export const tokenUnknownLifeMs = 5 * 60_000;
/** The keys of an AWS role are renewed this long before they expire, or at half of a shorter life. */
export const awsRenewEarlyMs = 300_000;
/** Pause after a renewal has failed. The old keys are used until they expire. */
export const awsRenewPauseMs = 15_000;
/** Time for the endpoint of a role to answer. Then it counts as down. */
export const awsRequestMs = 5_000;
/** Bytes of that answer, and of a token file. More are refused. */
export const awsAnswerBytesMax = 64 * 1024;
