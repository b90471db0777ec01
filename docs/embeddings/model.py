"""Turns texts into vectors of 384 numbers, with all-MiniLM-L6-v2. The first run downloads 90 MB."""
import numpy as np
import onnxruntime
from huggingface_hub import hf_hub_download
from tokenizers import Padding, Tokenizer, Truncation

NAME = "Xenova/all-MiniLM-L6-v2"
tokenizer = Tokenizer.from_file(hf_hub_download(NAME, "tokenizer.json")).compile()
options = onnxruntime.SessionOptions()
# By default, waiting threads spin, which is slow if other programs use the same cores.
options.add_session_config_entry("session.intra_op.allow_spinning", "0")
session = onnxruntime.InferenceSession(hf_hub_download(NAME, "onnx/model.onnx"), options)


def embed(texts, batch_size=8):
    """Yields a vector of length 1 for each text. On a CPU, small batches are fastest."""
    for start in range(0, len(texts), batch_size):
        tokens = tokenizer.encode_batch(texts[start:start + batch_size], padding=Padding(), truncation=Truncation(256))
        ids = np.array([each.ids for each in tokens], np.int64)
        mask = np.array([each.attention_mask for each in tokens], np.int64)
        inputs = dict(input_ids=ids, attention_mask=mask, token_type_ids=np.zeros_like(ids))
        sums = (session.run(None, inputs)[0] * mask[:, :, None]).sum(axis=1)
        yield from (sums / np.linalg.norm(sums, axis=1, keepdims=True)).round(6).tolist()


def describe(movie):
    fields = ["Title", "Major Genre", "Creative Type", "Source", "Director", "Distributor", "Release Date"]
    return ". ".join(f"{field}: {movie[field]}" for field in fields if movie.get(field))
