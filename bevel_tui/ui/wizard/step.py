"""Create the screen for a step of the wizard. This is the only module that knows all of them."""

from __future__ import annotations

from bevel_tui.text.yaml_paths import YamlPath
from bevel_tui.ui.wizard.access import AccessEditScreen, AccessPage
from bevel_tui.ui.wizard.clusters import ClustersScreen
from bevel_tui.ui.wizard.member_row import MemberRowScreen
from bevel_tui.ui.wizard.names import NamesEditScreen, NamesScreen
from bevel_tui.ui.wizard.organizations import OrganizationsScreen
from bevel_tui.ui.wizard.question import EditScreen, QuestionScreen
from bevel_tui.ui.wizard.review import ReviewScreen
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step_screen import StepScreen

#: the sections that are more than a form
_SCREENS: dict[str, type[StepScreen]] = {
    "clusters": ClustersScreen,
    "organizations": OrganizationsScreen,
    "row": MemberRowScreen,
    "review": ReviewScreen,
}


def create_step_screen(
    section_id: str, setup: Setup, *, editing: bool = False, focus: YamlPath | None = None
) -> StepScreen:
    """Create the screen for a wizard section."""
    if section_id in _SCREENS:
        return _SCREENS[section_id](setup, create_step_screen, editing=editing, focus=focus)
    screen_class: type[QuestionScreen] = EditScreen if editing else QuestionScreen
    if section_id == "names":
        screen_class = NamesEditScreen if editing else NamesScreen
    elif section_id == "access":
        screen_class = AccessEditScreen if editing else AccessPage
    return screen_class(setup, create_step_screen, section_id, focus=focus)
