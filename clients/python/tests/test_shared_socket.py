"""Watches on the shared WebSocket."""

from members import WAIT_SECONDS, WithMembers


class SharedSocketTest(WithMembers):
    def test_events_of_every_frame_length_arrive_across_windows(self) -> None:
        values = ["", "é" * 200, "😀" * 200_000, "last"]
        with self.client.watch(self.path) as watch:
            for value in values:
                self.client.set(self.path, value)

            events = [watch.next(WAIT_SECONDS) for _ in values]

            self.assertEqual([event and event.text for event in events], values)
            self.assertEqual(len(self.client._members.sockets._open()), 1)
