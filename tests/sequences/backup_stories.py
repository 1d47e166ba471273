"""Steps for stories that back up a network's volumes and restore them into a spare cluster."""

from pathlib import Path

from tests.sequences.operator import PRESET, SPARE
from tests.sequences.workplace import Setup, make_scratch_folder, open_workplace


def play(platform, clusters, story, *arguments):
    with make_scratch_folder() as folder, open_workplace(Setup(platform, clusters, True), folder) as workplace:
        workplace.runner.run(story(workplace.operator, *arguments))


async def succeed(command):
    result = await command
    assert result.code == 0, result.output
    return result.output


async def back_up(operator, folder, options=""):
    command = f"bevel-tui backup {PRESET} --to {operator.public_key} --folder {folder} --volumes copy --yes {options}"
    return await succeed(operator.run(command))


async def restore(operator, folder, organization, context=SPARE, options=""):
    (file,) = Path(folder).glob(f"trade.{organization}.*Z.age")
    return await succeed(operator.run(f"bevel-tui restore {file} --key key.txt --context {context} --yes {options}"))
