"""Files by which a script and its test wait for each other."""
import os
import time


def tell(name, text=""):
    with open(name + ".new", "w") as file:
        file.write(str(text))
    os.replace(name + ".new", name)


def wait(name):
    deadline = time.monotonic() + 600
    while not os.path.exists(name):
        if time.monotonic() > deadline:
            os._exit(9)
        time.sleep(0.02)
