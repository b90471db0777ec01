/** Gives a driver the tokens of its login. A stage without such a login loads none of their code. */
import type { Driver, StageContext } from "../shared/contract/contract.ts";
import type { Tokens, TopicOptions } from "./definition.ts";
import { TopicClient } from "./topic_client.ts";

const modules = {
  oauth: new URL("../shared/login/oauth_tokens.ts", import.meta.url),
  msk: new URL("./msk_tokens.ts", import.meta.url),
};

export function withTokens<
  Options extends TopicOptions,
  Open extends { close?(): void | Promise<void> },
>(driver: Driver<Options, Open>): Driver<Options, Open> {
  return {
    ...driver,
    check: stepWithTokens(driver.check!),
    ...driver.findTime && { findTime: stepWithTokens(driver.findTime) },
    clusterId: async (options, stage) => {
      const tokens = await tokensOf(options, stage);
      using client = new TopicClient({ ...options, tokens });
      return await client.clusterId().finally(() => tokens?.close?.());
    },
    open: (options, stage) =>
      options.oauth || options.msk_iam
        ? openWithTokens(driver, options, stage)
        : driver.open(options, stage),
  };
}

function stepWithTokens<
  Options extends TopicOptions,
  Rest extends unknown[],
  Result,
>(
  step: (
    options: Options,
    stage: StageContext,
    ...rest: Rest
  ) => Promise<Result>,
): typeof step {
  return async (options, stage, ...rest) => {
    const tokens = await tokensOf(options, stage);
    try {
      return await step({ ...options, tokens }, stage, ...rest);
    } finally {
      await tokens?.close?.();
    }
  };
}

async function openWithTokens<
  Options extends TopicOptions,
  Open extends { close?(): void | Promise<void> },
>(
  driver: Driver<Options, Open>,
  options: Options,
  stage: StageContext,
): Promise<Open> {
  const tokens = await tokensOf(options, stage);
  try {
    const opened = await driver.open({ ...options, tokens }, stage);
    const close = opened.close?.bind(opened);
    opened.close = async () => {
      await close?.();
      await tokens?.close?.();
    };
    return opened;
  } catch (error) {
    await tokens?.close?.();
    throw error;
  }
}

async function tokensOf(
  { oauth, msk_iam }: TopicOptions,
  stage: StageContext,
): Promise<Tokens | undefined> {
  if (oauth) return new (await import(modules.oauth.href)).OAuthTokens(oauth);
  return msk_iam && (await import(modules.msk.href)).mskTokens(msk_iam, stage);
}
