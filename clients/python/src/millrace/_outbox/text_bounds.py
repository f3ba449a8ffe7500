# Code generated from proto/text-bounds.json. DO NOT EDIT.
# ruff: noqa
SEQUENCE_LENGTH_MAX = 200
QUEUE_LENGTH_MAX = 100
TAG_LENGTH_MAX = 100
TAGS_MAX = 10
