"""The same job as a plain loop, for comparison. The argument is the batch size."""
import json
import sys

from model import describe, embed

with open("movies.json", encoding="utf-8") as file:
    movies = json.load(file)
vectors = embed([describe(movie) for movie in movies], int(sys.argv[1]))
with open("loop.jsonl", "w") as file:
    for movie, vector in zip(movies, vectors):
        print(json.dumps({**movie, "vector": vector}), file=file)
