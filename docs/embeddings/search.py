"""Prints the three movies that are nearest to a text."""
import json
import sys

import numpy as np
from model import embed

with open("vectors.jsonl", encoding="utf-8") as file:
    movies = [json.loads(line) for line in file]
[query] = embed([sys.argv[1]])
scores = np.array([movie["vector"] for movie in movies]) @ query
for index in np.argsort(-scores)[:3]:
    print(movies[index]["Title"])
