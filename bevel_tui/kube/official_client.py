"""The only way into the `kubernetes` package, which takes 0.3 s to load: import this module only where it is needed.

The package has circular imports. If two threads enter it at different modules, one of them gets a half-initialized module
and raises ImportError. Python locks this module while it loads, so a second thread waits here until the package is whole.
"""

from kubernetes.aio.client.configuration import Configuration
from kubernetes.aio.client.rest import RESTClientObject

__all__ = ["Configuration", "RESTClientObject"]
