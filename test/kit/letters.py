"""Makes dead letters of a queue."""

from typing import Any

from .checks import same, until
from .requests import errors


def reject_all(node: Any, topic: str) -> None:
    """As the only member of the queue g, whose dead letters go to the topic "dead"."""
    settings = "share.auto.offset.reset=earliest", "errors.deadletterqueue.topic.name=dead"
    node.rollway("group", "config", "g", *settings)
    c, ids = node.client(), {"group_id": "g", "member_id": "m"}
    until(
        lambda: not errors(
            c.ask("ShareGroupHeartbeat", 1, member_epoch=0, subscribed_topic_names=[topic], **ids)
        ),
        "no heartbeat is taken",
    )
    topic_id = c.ask("Metadata", 12, topics=[{"name": topic}])["topics"][0]["topic_id"]

    def ask(api: str, epoch: int, ranges: list[Any], **more: Any) -> Any:
        topics = [
            {
                "topic_id": topic_id,
                "partitions": [{"partition_index": 0, "acknowledgement_batches": ranges}],
            }
        ]
        return c.ask(api, 2, share_session_epoch=epoch, topics=topics, **ids, **more)

    def acquired() -> list[Any]:
        got = ask("ShareFetch", 0, [], max_records=100, max_wait_ms=500)
        return [r for t in got["responses"] for p in t["partitions"] for r in p["acquired_records"]]

    last = until(acquired, "nothing is delivered")[-1]["last_offset"]
    same(
        [],
        errors(
            ask(
                "ShareAcknowledge",
                1,
                [{"first_offset": 0, "last_offset": last, "acknowledge_types": [3]}],
            )
        ),
    )
