"""A spider that needs no network."""
import scrapy


class Members(scrapy.Spider):
    name = "members"
    start_urls = [f"data:,page{n}" for n in range(5)]

    def parse(self, response):
        self.logger.info("page parsed")
        self.logger.debug("PRIVATE")
        yield {"address": "PRIVATE"}
