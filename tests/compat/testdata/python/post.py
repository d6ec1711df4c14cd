"""Send one record to the OTLP input of the wrapper, with the token that is the argument."""
import os
import sys
import urllib.request

body = b'{"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"posted"}}]}]}]}'
headers = {"Authorization": "Bearer " + sys.argv[1], "Content-Type": "application/json"}
urllib.request.urlopen(urllib.request.Request(os.environ["OTEL_EXPORTER_OTLP_LOGS_ENDPOINT"], body, headers)).close()
