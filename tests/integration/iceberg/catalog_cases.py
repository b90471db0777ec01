"""The sink uses the catalog that its settings name, and does not wait forever for it."""
import os
import subprocess
import sys
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import table


class Catalogs(unittest.TestCase):
    def test_hidden_settings_do_not_select_the_local_catalog(self):
        home = self.enterContext(TemporaryDirectory())
        Path(home, ".pyiceberg.yaml").write_text("max-workers: 2")
        self.enterContext(patch.dict(os.environ, HOME=home))
        settings = Path(".pyiceberg.yaml")
        settings.write_text(f"catalog:\n  lake:\n    uri: sqlite:///{home}/own.db")
        self.addCleanup(settings.unlink)
        table.open_catalog.cache_clear()
        self.assertRaisesRegex(ValueError, "set PYICEBERG_HOME", table.open_catalog)

        os.environ["PYICEBERG_HOME"] = os.getcwd()
        subprocess.run([sys.executable, "-c", "import table; table.open_catalog()"], check=True)
        self.assertTrue(Path(home, "own.db").exists())

    def test_a_request_to_a_rest_catalog_has_a_timeout(self):
        with patch("requests.adapters.HTTPAdapter.send", side_effect=TimeoutError) as send:
            self.assertRaises(TimeoutError, table.load_catalog, "silent", uri=f"http://{os.environ['SINK_ADDRESS']}")
        self.assertEqual(send.call_args.kwargs["timeout"], 120)
