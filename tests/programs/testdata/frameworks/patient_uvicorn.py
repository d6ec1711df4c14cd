"""Uvicorn's command, without the check that kills a worker which is silent for 5 s, as one may be on a busy machine."""
import uvicorn
from uvicorn.supervisors import multiprocess

if __name__ == "__main__":
    multiprocess.Process.ping = lambda *args, **kwargs: True
    uvicorn.main()
