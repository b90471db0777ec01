/** Goal: the recipe for embeddings works as written. Method: its commands, with the real model and file. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { readSource } from "../../../lib/pack/package_files.ts";
import {
  embeddingMissing,
  embeddingPage,
  EmbeddingRecipe,
} from "../../fixtures/manual/embedding_recipe.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

testOrSkip(
  embeddingMissing,
  "the recipe writes the vectors of a plain loop, and finds a movie by its meaning",
  async () => {
    assertEquals(
      await blockUnder(embeddingPage, "Embed", "yaml"),
      readSource("docs/embeddings/embed.yaml"),
    );
    using recipe = new EmbeddingRecipe();
    await recipe.follow("Prepare");
    assertStringIncludes(
      await recipe.follow("Embed"),
      "3201 read, 3201 written",
    );
    await recipe.follow("Compare with a plain loop");
    recipe.assertSameVectors();
    assertStringIncludes(await recipe.follow("Search"), "Jurassic Park");
  },
);
