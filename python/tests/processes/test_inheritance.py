"""What a spawned child inherits."""


def test_spawned_child_has_the_levels_filters_and_handlers_of_its_parent(script):
    done = script("""
        import logbraid, logging, multiprocessing, sys, warnings

        def mask(record):
            record.msg = record.msg.replace("secret", "***")
            return True

        def work():
            logging.info("below the level")
            logging.getLogger("db").debug("secret")
            warnings.warn("old")

        if __name__ == "__main__":
            logging.getLogger("db").addFilter(mask)
            levels = [("", "WARNING"), ("db", "DEBUG")]
            with logbraid.setup_logging(levels, [logging.StreamHandler(sys.stdout)], capture=["warnings"]):
                child = multiprocessing.get_context("spawn").Process(target=work)
                child.start()
                child.join()
    """)
    assert done.stdout == "***\nUserWarning: old\n"
