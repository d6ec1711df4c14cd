"""A set-up says what it leaves behind, and is silent otherwise."""
import pytest

ONE = "setup_logging(handlers=[logging.NullHandler()])"


@pytest.mark.parametrize("steps, notices", [
    (f"pool = Pool(1); {ONE}", 1),
    (f"first = {ONE}; pool = Pool(1); first.stop(); {ONE}.stop(); {ONE}", 1),
    (f"{ONE}; pool = Pool(1); {ONE}", 0),
    (f"pool = Pool(1); pool.close(); pool.join(); {ONE}", 0),
    (f"manager = Manager(); {ONE}", 0),
    ("pool = Pool(1); setup_logging()", 0),
    (f"pool = Pool(1); os.waitpid(os.fork() or {ONE}.stop() or os._exit(0), 0)", 0),
])
def test_running_children(script, steps, notices):
    done = script(f"""
        import logging, os
        from multiprocessing import Manager, Pool
        from logbraid import setup_logging
        if __name__ == "__main__":
            {steps}
    """)
    assert done.stderr.count("do not follow") == notices
    assert "joblib" not in done.stderr


def test_no_other_pool_is_imported(script):
    script("""
        import sys, logbraid
        logbraid.setup_logging()
        assert not {"multiprocess", "joblib"} & set(sys.modules)
    """)
